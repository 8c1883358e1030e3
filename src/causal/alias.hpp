#pragma once

#include "causal/seen.hpp"
#include "causal/site_actor.hpp"

/// The *alias* of a dot has the same counter under a made-up actor. In `seen`, it says what the dot itself would say,
/// but only about plain values: if no row has the dot, then no such value is left. A site that cannot adopt a dot yet,
/// because it may name one of its own proposals or chunks, can thus still pass a reaped delete on to further sites.
namespace starling::causal {

/// The made-up site whose actors the aliases have.
inline constexpr ClusterId alias_site{0x616c696173};

inline bool is_alias(ActorId actor) { return is_of_site(actor, alias_site); }
inline ActorId alias_of(ActorId actor) { return actor_of_site(alias_site, hash_words(actor.value)); }

inline Seen aliases_of(const Seen& dots) {
  Seen aliases;
  for (const auto& [actor, counters] : dots.actors()) aliases.join(alias_of(actor), counters);
  return aliases;
}

inline bool has_dot_or_alias(const Seen& dots, Dot dot) {
  return dots.contains(dot) || dots.contains({alias_of(dot.actor), dot.n});
}

/// Returns the dots together with their aliases.
inline Seen with_aliases(Seen dots) {
  dots.join(aliases_of(dots));
  return dots;
}

}  // namespace starling::causal
