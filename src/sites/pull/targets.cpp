#include "sites/pull/targets.hpp"

#include <algorithm>
#include <utility>

namespace starling::sites {

void Targets::add(Target target) {
  constexpr std::size_t targets_max = 8;
  if (targets_.size() == targets_max) {
    for (std::size_t i = 1; i < targets_max / 2; ++i) targets_[i] = std::move(targets_[2 * i]);
    targets_.resize(targets_max / 2);
  }
  targets_.push_back(std::move(target));
}

std::optional<Checkpoint> Targets::reach(const causal::Seen& seen) {
  // An older target may never be covered: it can name a write in doubt that the source has since lost.
  const auto reached =
      std::find_if(targets_.rbegin(), targets_.rend(), [&](const Target& one) { return seen.covers(one.dots); });
  if (reached == targets_.rend()) return std::nullopt;
  Checkpoint checkpoint = std::move(reached->checkpoint);
  targets_.erase(targets_.begin(), reached.base());
  return checkpoint;
}

const Targets::Target* Targets::received_by(Instant then) const {
  const auto later =
      std::ranges::upper_bound(targets_, then, {}, [](const Target& one) { return one.checkpoint.received; });
  return later == targets_.begin() ? nullptr : &*std::prev(later);
}

}  // namespace starling::sites
