#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <set>

#include "base/ids.hpp"
#include "base/time.hpp"

namespace starling::membership {

/// Detects flapping connections, which appear healthy when polled but fail requests at each disconnect.
class FlapDetector {
 public:
  void on_connected(NodeId node) { connected_.insert(node); }
  void on_disconnected(NodeId node, Instant now);
  bool is_connected(NodeId node) const { return connected_.contains(node); }
  /// Clears the history of a node that restarted.
  void forget(NodeId node) { lately_.erase(node); }

  /// Returns the disconnect counts of members with at least three in the last 30 seconds.
  std::map<NodeId, std::size_t> repeated(Instant now) const;

 private:
  std::set<NodeId> connected_;
  std::map<NodeId, std::deque<Instant>> lately_;
};

}  // namespace starling::membership
