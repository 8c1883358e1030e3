#pragma once

#include "causal/object.hpp"
#include "causal/site_actor.hpp"

/// The *alias* of a dot has the same counter under a made-up actor. In `seen` and in a context, it says what the dot
/// itself would say, but only about plain values: if no row has the dot, then no such value is left. A site that cannot
/// adopt a dot yet, because it may name one of its own proposals or chunks, can thus still record a reaped delete.
namespace starling::causal {

/// The made-up site whose actors the aliases have.
inline constexpr ClusterId alias_site{0x616c696173};

inline bool is_alias(ActorId actor) { return is_of_site(actor, alias_site); }
inline ActorId alias_of(ActorId actor) { return actor_of_site(alias_site, hash_words(actor.value)); }
inline Dot alias_of(Dot dot) { return {alias_of(dot.actor), dot.n}; }

Seen aliases_of(const Seen& dots);
/// Returns the dots together with their aliases.
Seen with_aliases(Seen dots);
inline bool has_dot_or_alias(const Seen& dots, Dot dot) { return dots.contains(dot) || dots.contains(alias_of(dot)); }

/// Prepares the join of two filled states of a plain key: makes `object` cover the values of `other` whose aliases it
/// covers, so that the join drops them. Returns whether there were any.
bool cover_aliased(Object& object, const Object& other);
/// Does the same for the row of a replica with `seen`, and returns the dots. A dot that the replica has seen itself is
/// left to the usual rules, because its row may be lost.
std::vector<Dot> cover_aliased_in_row(Object& stored, const Seen& seen, const Object& incoming);

}  // namespace starling::causal
