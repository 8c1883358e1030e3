#pragma once

#include <array>
#include <set>
#include <span>
#include <utility>

#include "atomic/step.hpp"

namespace starling::atomic {

/// The nodes that an acceptor tells of its next vote on a key. A subscription outlasts the longest watch.
class Subscriptions {
 public:
  void add(Token key, std::span<const NodeId> nodes);
  /// Tells the key's subscribers, and forgets them.
  void notify(Token key, Step& step);
  void expire(Instant now);

 private:
  std::array<std::set<std::pair<Token, NodeId>>, 2> generations_;  ///< the newer one first
  Instant rotated_;
};

}  // namespace starling::atomic
