#pragma once

#include "base/hash.hpp"
#include "causal/version_vector.hpp"

namespace starling::causal {

/// `kvcli restore --close` adopts the dots of another cluster's actor without proof that their writes have arrived. It
/// adds this dot, which names no write, to `seen`. From there it reaches new replicas, contexts and backups.
inline Dot closed_mark(ActorId actor) {
  constexpr std::uint64_t salt = 0x636c6f736564;
  return {ActorId{hash_words(actor.value, salt) | 1}, 1};
}

/// Returns whether `ours` may take a write of this actor for deleted, although `theirs` has it and nobody deleted it.
inline bool is_closed_for(ActorId actor, const VersionVector& ours, const VersionVector& theirs) {
  const Dot mark = closed_mark(actor);
  return ours.covers(mark) && !theirs.covers(mark);
}

}  // namespace starling::causal
