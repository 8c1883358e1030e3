#include "causal/seen.hpp"

#include <algorithm>

namespace starling::causal {

const DotSet* Seen::find_with_gaps(ActorId actor) const {
  const auto entry = std::ranges::lower_bound(with_gaps_, actor, {}, &Entry::first);
  return entry != with_gaps_.end() && entry->first == actor ? &entry->second : nullptr;
}

const DotSet& Seen::view(ActorId actor, DotSet& space) const {
  const DotSet* dots = find_with_gaps(actor);
  return dots != nullptr ? *dots : space = DotSet(base_[actor], {});
}

DotSet Seen::dots_of(ActorId actor) const {
  const DotSet* dots = find_with_gaps(actor);
  return dots != nullptr ? *dots : DotSet(base_[actor], {});
}

std::vector<Seen::Entry> Seen::actors() const {
  std::vector<Entry> all;
  for (const ActorId actor : actors_above({})) all.emplace_back(actor, dots_of(actor));
  return all;
}

std::vector<ActorId> Seen::actors_above(const VersionVector& floor) const {
  std::vector<ActorId> actors;
  for (const Dot base : base_.above(floor)) actors.push_back(base.actor);
  const std::size_t by_base = actors.size();
  for (const auto& [actor, dots] : with_gaps_)
    if (const std::uint64_t n = floor[actor]; dots.base() <= n && n < dots.max()) actors.push_back(actor);
  if (actors.size() > by_base) std::ranges::sort(actors);
  return actors;
}

void Seen::update(ActorId actor, const auto& change) {
  auto entry = std::ranges::lower_bound(with_gaps_, actor, {}, &Entry::first);
  if (entry == with_gaps_.end() || entry->first != actor)
    entry = with_gaps_.emplace(entry, actor, DotSet(base_[actor], {}));
  change(entry->second);
  base_.advance({actor, entry->second.base()});
  if (entry->second.above().isEmpty()) with_gaps_.erase(entry);
}

bool Seen::add(Dot dot) {
  const std::uint64_t base = base_[dot.actor];
  if (dot.n != 0 && dot.n <= base) return false;
  bool is_new = true;
  if (dot.n == base + 1 && dot.n <= counter_max && find_with_gaps(dot.actor) == nullptr)
    base_.advance(dot);
  else
    update(dot.actor, [&](DotSet& dots) { is_new = dots.add(dot.n); });
  return is_new;
}

void Seen::join(const Seen& other) {
  base_.join(other.base_);
  for (auto& [actor, dots] : with_gaps_) {
    if (base_[actor] == dots.base()) continue;
    dots.join({base_[actor], {}});
    base_.advance({actor, dots.base()});
  }
  std::erase_if(with_gaps_, [](const Entry& entry) { return entry.second.above().isEmpty(); });
  if (this != &other)
    for (const auto& [actor, dots] : other.with_gaps_) join(actor, dots);
}

void Seen::join(ActorId actor, const DotSet& dots) {
  if (dots.above().isEmpty() && find_with_gaps(actor) == nullptr) return base_.advance({actor, dots.base()});
  update(actor, [&](DotSet& mine) { mine.join(dots); });
}

Seen Seen::intersection(const Seen& other) const {
  Seen both(meet(base_, other.base_));
  DotSet space;
  for (const auto& [actor, dots] : with_gaps_) both.join(actor, dots.intersection(other.view(actor, space)));
  for (const auto& [actor, dots] : other.with_gaps_)
    if (find_with_gaps(actor) == nullptr) both.join(actor, dots.intersection(view(actor, space)));
  return both;
}

Seen Seen::without(const Seen& other) const {
  if (other.empty()) return *this;
  Seen rest;
  DotSet own_space, other_space;
  for (const ActorId actor : actors_above(other.base_)) {
    const DotSet &own = view(actor, own_space), &theirs = other.view(actor, other_space);
    theirs.max() == 0 ? rest.join(actor, own) : rest.join(actor, own.without(theirs));
  }
  rest.rebase(base_.baseline());
  return rest;
}

Seen Seen::up_to(const VersionVector& limits) const { return intersection(Seen(limits)); }

VersionVector Seen::maxima() const {
  VersionVector highest = base_;
  for (const auto& [actor, dots] : with_gaps_) highest.advance({actor, dots.max()});
  return highest;
}

bool Seen::contains(Dot dot) const {
  if (base_.covers(dot)) return dot.n != 0;
  const DotSet* dots = find_with_gaps(dot.actor);
  return dots != nullptr && dots->contains(dot.n);
}

bool Seen::covers(const Seen& other) const {
  return base_.covers(other.base_) && std::ranges::all_of(other.with_gaps_, [this](const Entry& entry) {
           const DotSet* mine = find_with_gaps(entry.first);
           return mine != nullptr ? mine->covers(entry.second) : entry.second.max() <= base_[entry.first];
         });
}

bool Seen::covers(const Seen& other, const VersionVector& limits) const {
  return base_.covers(limits) || covers(other.up_to(limits));
}

std::uint64_t Seen::max(ActorId actor) const {
  const DotSet* dots = find_with_gaps(actor);
  return dots != nullptr ? dots->max() : base_[actor];
}

}  // namespace starling::causal
