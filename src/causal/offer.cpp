#include "causal/offer.hpp"

#include <algorithm>
#include <utility>

#include "base/planted.hpp"
#include "causal/alias.hpp"

namespace starling::causal {
namespace {

/// Makes `first` equivalent to adopting both in turn.
void append_offer(Offer& first, const Offer& second) {
  first.required.join(second.required.without(first.seen));
  first.relayed.join(second.relayed.without(first.seen));
  first.seen.join(second.seen);
  first.reaped.join(second.reaped);
}

}  // namespace

Seen uncompared_dots(const Offer& offer, const Seen& own) {
  return offer.seen.intersection(with_aliases(own.without(offer.required)));
}

bool is_outdated(const Offer& offer, const Seen& own) {
  return offer.compared && !own.covers(offer.seen, offer.reaped) && !uncompared_dots(offer, own).empty();
}

void WaitingOffers::add(Offer offer) {
  if (offer.compared) std::erase_if(offers_, [](const Offer& older) { return older.compared; });
  // The new offer stays apart for now, because it may be met although the others never will be.
  if (offers_.size() >= separate_max) {
    const auto earlier = std::prev(offers_.end(), 2);
    if (!earlier->compared && !offers_.back().compared) {
      append_offer(*earlier, offers_.back());
      offers_.pop_back();
    }
  }
  offers_.push_back(std::move(offer));
}

void WaitingOffers::waive(const Seen& unclaimed) {
  for (Offer& offer : offers_) offer.relayed = offer.relayed.without(unclaimed);
}

std::optional<Offer> WaitingOffers::take_met(const Seen& own) {
  std::erase_if(offers_, [&](const Offer& offer) { return own.covers(offer.seen) || is_outdated(offer, own); });
  const auto met = std::ranges::find_if(offers_, [&](const Offer& offer) {
    return (own.covers(offer.required) || planted(Bug::offer_adopted_early)) && own.covers(offer.relayed);
  });
  if (met == offers_.end()) return std::nullopt;
  Offer offer = std::move(*met);
  offers_.erase(met);
  return offer;
}

}  // namespace starling::causal
