#include "causal/alias.hpp"

#include "base/planted.hpp"

namespace starling::causal {

Seen aliases_of(const Seen& dots) {
  Seen aliases;
  for (const auto& [actor, counters] : dots.actors()) aliases.join(alias_of(actor), counters);
  return aliases;
}

Seen with_aliases(Seen dots) {
  dots.join(aliases_of(dots));
  return dots;
}

bool cover_aliased(Object& object, const Object& other) { return !cover_aliased_in_row(object, {}, other).empty(); }

std::vector<Dot> cover_aliased_in_row(Object& stored, const Seen& seen, const Object& incoming) {
  std::vector<Dot> deleted;
  for (const Sibling& sibling : incoming.siblings) {
    if (sibling.tombstone || seen.contains(sibling.dot) || stored.context.covers(sibling.dot)) continue;
    const Dot alias = alias_of(sibling.dot);
    if (!(seen.base().covers(alias) || stored.context.covers(alias)) || planted(Bug::aliases_ignored)) continue;
    deleted.push_back(sibling.dot);
    stored.context.advance(sibling.dot);
  }
  return deleted;
}

}  // namespace starling::causal
