#pragma once

#include <vector>

#include "sim/check/atomic_history.hpp"
#include "sim/check/key_history.hpp"

/// The rules that have no counterpart within one cluster.
namespace starling::sim {

/// Applies the rule "later wins": of overwrites at two sites, no reader who must know both sees the earlier.
void check_later_wins(const KeyHistory& key, Verdict& verdict);

/// An attempt to move the home of a bucket, which begins at site 0.
struct Promotion {
  SiteIndex site{};
  Instant began;
  bool forced{};                 ///< unless its reply has said that it needed no force
  Instant moved_by = unbounded;  ///< when its reply said that the home had moved
};

/// Judges the atomic keys of one bucket that clients use at all sites. Each put must have a value of its own.
///
/// - "homes": until a promotion is forced, the writes of all sites are linearizable together. A read fits into their
///   order at some moment since the start of the last `link wait`.
/// - "copies": until then, the reads of a site never go back to an older version.
/// - "fencing": after a forced promotion, new versions still exceed all versions from before it.
///
/// The rollback of a site that has been the home counts as a forced promotion.
void check_homes(const AtomicHistory& history, const std::vector<Promotion>& promotions, const Linkage& linkage,
                 const AtomicTolerance& tolerance, Verdict& verdict);

}  // namespace starling::sim
