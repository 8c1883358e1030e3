#pragma once

#include <deque>
#include <functional>

#include "sites/commands/digests.hpp"

namespace starling::sites {

/// Some ranges of one partition.
struct Stretch {
  PartitionId partition;
  format::ScanRanges ranges;
};
using Stretches = std::deque<Stretch>;

Stretch whole_partition(PartitionId partition, const ring::Ring& ring);

/// Reads the digests of both sites, in several stretches at once.
struct DigestWalk {
  port::SiteEndpoint endpoint;
  ClusterId site;
  Stretches stretches;
  /// Takes each pair, and returns whether to begin further reads.
  std::function<bool(PartitionId, DigestPair)> visit;
};

/// Runs the walk. `then` gets what is left of its stretches, the begun ones first.
void walk_digests(feed::Runner& runner, DigestWalk walk, feed::Callback<Stretches> then);

}  // namespace starling::sites
