#pragma once

#include <cstdint>
#include <tuple>

#include "node/cluster.hpp"

namespace starling::node {

/// Adds to a node's usage what holds it back: an overload, members that lag, and a transfer without progress.
class LoadReport {
 public:
  /// Call it about once a second.
  void add_to(wire::Usage& usage, const Cluster& cluster, Instant now);

 private:
  std::tuple<Epoch, std::uint32_t, std::uint64_t> progress_;  ///< the ring, and the partitions and bytes received
  Instant progressed_;
};

}  // namespace starling::node
