#pragma once

#include <string_view>

#include "base/ids.hpp"
#include "ring/ring.hpp"

namespace starling::coordinator {

/// This node's zone, as the ring records it. Must not outlive the ring.
class OwnZone {
 public:
  OwnZone(const ring::Ring& ring, NodeId self) : ring_(ring), name_(zone_of(self)) {}

  bool named() const { return !name_.empty(); }
  /// Returns whether the node is in another zone. No node is, if this one has no zone.
  bool is_remote(NodeId node) const { return named() && zone_of(node) != name_; }

 private:
  std::string_view zone_of(NodeId node) const {
    const ring::Member* member = ring_.find(node);
    return member != nullptr ? member->zone : std::string_view();
  }

  const ring::Ring& ring_;
  std::string_view name_;
};

}  // namespace starling::coordinator
