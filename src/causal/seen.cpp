#include "causal/seen.hpp"

#include <algorithm>

namespace starling::causal {

const DotSet* Seen::find(ActorId actor) const {
  const auto entry = std::ranges::lower_bound(actors_, actor, {}, &Entry::first);
  return entry != actors_.end() && entry->first == actor ? &entry->second : nullptr;
}

DotSet& Seen::find_or_add(ActorId actor) {
  auto entry = std::ranges::lower_bound(actors_, actor, {}, &Entry::first);
  if (entry == actors_.end() || entry->first != actor) entry = actors_.emplace(entry, actor, DotSet());
  return entry->second;
}

bool Seen::add(Dot dot) {
  DotSet& dots = find_or_add(dot.actor);
  const bool is_new = dots.add(dot.n);
  if (is_new) base_.advance({dot.actor, dots.base()});
  return is_new;
}

void Seen::join(const Seen& other) {
  if (empty())
    *this = other;
  else
    for (const auto& [actor, dots] : other.actors_) join(actor, dots);
  rebase(other.base_.baseline());
}

void Seen::join(ActorId actor, const DotSet& dots) {
  if (dots.max() == 0) return;  // An actor without dots has no entry: equal sets are equal maps.
  DotSet& mine = find_or_add(actor);
  mine.join(dots);
  base_.advance({actor, mine.base()});
}

Seen Seen::intersection(const Seen& other) const {
  Seen both;
  for (const auto& [actor, dots] : actors_)
    if (const DotSet* theirs = other.find(actor)) both.join(actor, dots.intersection(*theirs));
  both.rebase(base_.baseline());
  return both;
}

Seen Seen::without(const Seen& other) const {
  Seen rest;
  for (const auto& [actor, dots] : actors_) {
    const DotSet* theirs = other.find(actor);
    if (theirs == nullptr)
      rest.join(actor, dots);
    else if (theirs->base() < dots.max())
      rest.join(actor, dots.without(*theirs));
  }
  return rest;
}

Seen Seen::up_to(const VersionVector& limits) const {
  Seen covered;
  for (const Dot limit : limits.entries()) covered.join(limit.actor, {limit.n, {}});
  return intersection(covered);
}

VersionVector Seen::maxima() const {
  VersionVector highest;
  for (const auto& [actor, dots] : actors_) highest.advance({actor, dots.max()});
  highest.rebase(base_.baseline());
  return highest;
}

bool Seen::contains(Dot dot) const {
  const DotSet* dots = find(dot.actor);
  return dots != nullptr && dots->contains(dot.n);
}

bool Seen::covers(const Seen& other) const {
  return std::ranges::all_of(other.actors_, [this](const auto& entry) {
    const DotSet* mine = find(entry.first);
    return mine != nullptr && mine->covers(entry.second);
  });
}

bool Seen::covers(const Seen& other, const VersionVector& limits) const {
  return base_.covers(limits) || covers(other.up_to(limits));
}

std::uint64_t Seen::max(ActorId actor) const {
  const DotSet* dots = find(actor);
  return dots == nullptr ? 0 : dots->max();
}

}  // namespace starling::causal
