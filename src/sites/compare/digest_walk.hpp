#pragma once

#include <deque>
#include <functional>

#include "sites/compare/digests.hpp"

namespace starling::sites {

/// Some ranges of one partition.
struct Span {
  PartitionId partition;
  format::ScanRanges ranges;
};
using Spans = std::deque<Span>;

Span whole_partition(PartitionId partition, const ring::Ring& ring);
Spans all_partitions(const ring::Ring& ring);

/// Reads the digests of both sites, in several spans at once.
struct DigestWalk {
  DigestSides sides;
  Spans spans;
  /// Takes each pair, and returns whether to begin further reads.
  std::function<bool(PartitionId, DigestPair)> visit;
};

/// Runs the walk. `then` gets what is left of its spans, the begun ones first.
void walk_digests(Runner& runner, DigestWalk walk, Callback<Spans> then);

}  // namespace starling::sites
