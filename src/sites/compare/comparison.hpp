#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>

#include "sites/compare/digest_walk.hpp"

namespace starling::sites {

/// The digests of one key. A site that lacks the key has an empty one.
struct BothSites {
  wire::RowDigest here, there;

  friend bool operator==(const BothSites&, const BothSites&) = default;
};
using ComparedKeys = std::map<Bytes, BothSites>;

/// Finds the keys in which two sites differ for good.
///
/// Under load, many keys differ for a moment. So a key that differs is only a *suspect*. It is compared again after the
/// links have delivered, and counts only if neither site's state of it has changed meanwhile.
struct Comparison {
  DigestSides sides;
  Spans spans;
  Duration scan_time{};  ///< the spans that are left then are not compared
  /// Is called once for each key that either site has.
  std::function<bool(const Bytes& key, const BothSites&)> is_suspect{};
  int rechecks = 1;
  /// Precedes each recheck, and calls its argument once the writes in flight have had their chance to cross.
  std::function<void(std::function<void()>)> await_delivery{};
};

struct Compared {
  std::uint64_t keys{};
  std::uint64_t in_flight{};  ///< suspects that have changed
  ComparedKeys differing{};
  Spans rest{};
};

void compare_sites(Runner& runner, Comparison comparison, Callback<Compared> then);

/// Starts a resync of the partitions that have these keys. `then` gets those that no node is pulling from `source`.
void start_resyncs(Runner& runner, ClusterId source, const ComparedKeys& keys,
                   std::function<void(std::set<PartitionId>)> then);

}  // namespace starling::sites
