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
  const auto is_brief = [&](const Seen::Entry& entry) { return entry.second.gaps().count <= gaps_max; };
  if (std::ranges::all_of(seen.actors(), is_brief)) return seen;
  Seen abbreviated;
  for (const auto& [actor, dots] : seen.actors()) {
    if (dots.gaps().count <= gaps_max) {
      abbreviated.join(actor, dots);
    } else {
      // Claiming too few dots only makes a peer send rows again. Claiming too many would make it withhold a write.
      abbreviated.join(actor, {dots.base(), {}});
      abbreviated.add(reference_to_set(actor, dots));
    }
  }
  abbreviated.rebase(seen.base().baseline());
  return abbreviated;
}

Seen resolve(Seen abbreviated, const Seen& own) {
  if (std::ranges::none_of(abbreviated.actors(), [](const auto& entry) { return may_be_reference(entry.second); }))
    return abbreviated;
  // A reference hashes the actor, the base and the gaps, so it resolves only to the set that it has replaced.
  for (const auto& [actor, dots] : own.actors())
    if (abbreviated.contains(reference_to_set(actor, dots))) abbreviated.join(actor, dots);
  return abbreviated;
}

}  // namespace starling::causal
