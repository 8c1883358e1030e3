#pragma once

#include <map>
#include <optional>

#include "port/peers.hpp"

namespace starling::node {

/// Tracks when each member was last reachable, to warn before a forced removal.
class LastSeen {
 public:
  /// Records the members that are reachable now. Call periodically.
  void poll(const ring::Ring& ring, const port::Peers& peers, Instant now);
  /// Returns nullopt if the member has not been seen since this node started.
  std::optional<Instant> last_seen(NodeId node) const;

 private:
  std::map<NodeId, Instant> seen_;
};

}  // namespace starling::node
