#pragma once

#include "base/hash.hpp"
#include "base/ids.hpp"
#include "causal/version_vector.hpp"

namespace starling::causal {

/// Returns the made-up actor whose entry says that `actor` is closed.
inline ActorId closed_mark_of(ActorId actor) {
  constexpr std::uint64_t salt = 0x636c6f736564;
  return ActorId{hash_words(actor.value, salt) | 1};
}

/// `kvcli restore --close` adopts the dots of another cluster's actor without proof that their writes have arrived. It
/// adds this entry, which names no write, to `seen`. From there it reaches new replicas, contexts and backups. The
/// counter stands for the cluster that has closed, because two clusters may lack different writes.
inline Dot closed_mark(ActorId actor, ClusterId closer) {
  constexpr std::uint64_t counters = 1U << 24;
  return {closed_mark_of(actor), 1 + hash_words(closer.value) % counters};
}

/// Returns whether `ours` may take a write of this actor for deleted, although `theirs` has it and nobody deleted it.
inline bool is_closed_for(ActorId actor, const VersionVector& ours, const VersionVector& theirs) {
  const ActorId mark = closed_mark_of(actor);
  return ours[mark] != 0 && ours[mark] != theirs[mark];
}

}  // namespace starling::causal
