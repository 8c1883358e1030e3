#pragma once

#include <cstddef>
#include <cstdint>

#include "causal/seen.hpp"

/// Keeps fragmented sets of dots small in messages and on disk.
///
/// Transfers, hints and restores bring rows in token order, so their dots arrive in random order, and a partition of
/// millions of rows has as many gaps. After a restore some stay for good. An *abbreviated* set has a *reference* in
/// place of such dots: one dot of a made-up actor, whose id is their hash. It is a valid Seen, and a reader who cannot
/// resolve the reference merely takes fewer dots for seen.
namespace starling::causal {

/// The counter is not 1, so that a reference never enters a base, and from there a context.
inline Dot reference_to(std::uint64_t hash) { return {ActorId{hash | 1}, 2}; }
inline bool may_be_reference(const DotSet& dots) { return dots.base() == 0 && dots.max() == 2; }

/// Replaces the dots above the base by a reference, for each actor that has more gaps than `gaps_max`.
Seen abbreviate(const Seen& seen, std::size_t gaps_max);
/// Adds the dots of `own` to which `abbreviated` refers.
Seen resolve(Seen abbreviated, const Seen& own);
/// These go by may_be_reference().
bool has_references(const Seen& seen);
Seen without_references(const Seen& seen);

}  // namespace starling::causal
