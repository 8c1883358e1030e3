#pragma once

#include <cstdint>

#include "base/hash.hpp"
#include "base/ids.hpp"
#include "causal/seen.hpp"

/// A linked site must recognise its own dots when they come back, even if it has lost all trace of their actor. A
/// cluster's actors therefore consist of 40 random bits, and 24 bits of a hash of those and the cluster's id.
namespace starling::causal {

/// Returns the site's actor that has the upper bits of `random`.
inline ActorId actor_of_site(ClusterId site, std::uint64_t random) {
  constexpr int tag_bits = 24;
  const std::uint64_t upper = random >> tag_bits << tag_bits;
  return ActorId{upper | hash_words(site.value, upper) >> (64 - tag_bits)};
}

/// Returns whether the site has drawn the actor. Before release 0.7.0, that shows only if it was linked at the time. A
/// zero `site` has no actors.
inline bool is_of_site(ActorId actor, ClusterId site) { return site && actor == actor_of_site(site, actor.value); }

inline Seen dots_of_site(const Seen& dots, ClusterId site) {
  Seen own;
  for (const auto& [actor, counters] : dots.actors())
    if (is_of_site(actor, site)) own.join(actor, counters);
  return own;
}

}  // namespace starling::causal
