#include "causal/abbreviation.hpp"

#include <algorithm>

#include "base/hash.hpp"

namespace starling::causal {

namespace {

Dot reference_to_set(ActorId actor, const DotSet& dots) {
  return reference_to(hash_words(actor.value, dots.base(), dots.gaps().hash));
}

}  // namespace

Seen abbreviate(const Seen& seen, std::size_t gaps_max) {
  Seen abbreviated(seen.base());
  for (const auto& [actor, dots] : seen.with_gaps()) {
    // Claiming too few dots only makes a peer send rows again. Claiming too many would make it withhold a write.
    if (dots.gaps().count <= gaps_max)
      abbreviated.join(actor, dots);
    else
      abbreviated.add(reference_to_set(actor, dots));
  }
  return abbreviated;
}

Seen resolve(Seen abbreviated, const Seen& own) {
  if (!has_references(abbreviated)) return abbreviated;
  // A reference hashes the actor, the base and the gaps, so it resolves only to the set that it has replaced.
  for (const auto& [actor, dots] : own.with_gaps())
    if (abbreviated.contains(reference_to_set(actor, dots))) abbreviated.join(actor, dots);
  return abbreviated;
}

bool has_references(const Seen& seen) {
  return std::ranges::any_of(seen.with_gaps(), may_be_reference, &Seen::Entry::second);
}

Seen without_references(const Seen& seen) {
  Seen rest(seen.base());
  for (const auto& [actor, dots] : seen.with_gaps())
    if (!may_be_reference(dots)) rest.join(actor, dots);
  return rest;
}

}  // namespace starling::causal
