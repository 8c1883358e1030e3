#pragma once

#include <map>

#include "port/peers.hpp"

namespace starling::health {

/// Tracks when each member was last reachable, to warn before a forced removal.
class LastSeen {
 public:
  explicit LastSeen(Instant started) : started_(started) {}

  /// Records the members that are reachable now. Call periodically.
  void poll(const ring::Ring& ring, const port::Peers& peers, Instant now);
  /// Returns this node's start if the member has not been seen since.
  Instant last_seen(NodeId node) const;

 private:
  Instant started_;
  std::map<NodeId, Instant> seen_;
};

}  // namespace starling::health
