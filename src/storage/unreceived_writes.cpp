#include "storage/unreceived_writes.hpp"

#include <algorithm>
#include <utility>

namespace starling::storage {
namespace {

/// Beyond this number, the two oldest gaps of an actor share the later one's time.
constexpr std::size_t gaps_max = 16;

/// Returns the lowest counter from `first` on that is not in `seen`, or a number above `last`.
std::uint64_t first_missing(ActorId actor, std::uint64_t first, std::uint64_t last, const causal::Seen& seen) {
  first = std::max(first, seen.base()[actor] + 1);
  while (first <= last && seen.contains({actor, first})) ++first;
  return first;
}

}  // namespace

void UnreceivedWrites::on_stored(const causal::VersionVector& context, const causal::Seen& seen, std::uint64_t now_ms) {
  // A context may be below its baseline, so this errs on the safe side.
  if (const auto& baseline = context.baseline(); baseline && std::exchange(baseline_, baseline->name) != baseline->name)
    on_stored(causal::VersionVector(baseline->entries), seen, now_ms);
  for (const causal::Dot dot : context.differences()) {
    auto& [covered, gaps, hidden_ms] = actors_[dot.actor];
    if (dot.n <= covered) continue;
    const std::uint64_t missing = first_missing(dot.actor, std::exchange(covered, dot.n) + 1, dot.n, seen);
    if (missing > dot.n) continue;
    for (Gap& gap : gaps) gap.first = first_missing(dot.actor, gap.first, gap.last, seen);
    std::erase_if(gaps, [](const Gap& gap) { return gap.first > gap.last; });
    if (gaps.size() == gaps_max) {
      // The later time errs on the safe side: more retries end in doubt, and none applies twice.
      gaps[1].first = gaps[0].first;
      gaps.erase(gaps.begin());
    }
    gaps.push_back({missing, dot.n, now_ms});
  }
}

void UnreceivedWrites::on_adopted(const causal::Seen& seen, const causal::Seen& other) {
  for (auto& [id, actor] : actors_)
    actor.hidden_ms = std::max(actor.hidden_ms, latest_gap_ms(id, actor, other.max(id), seen));
}

std::vector<UnreceivedActor> UnreceivedWrites::covered_by(const causal::VersionVector& context,
                                                          const causal::Seen& seen, std::uint64_t now_ms) const {
  std::vector<UnreceivedActor> found;
  for (const auto& [id, actor] : actors_)
    if (const std::uint64_t at_ms = std::max(actor.hidden_ms, latest_gap_ms(id, actor, context[id], seen)); at_ms != 0)
      found.push_back({id, now_ms - at_ms});
  return found;
}

std::uint64_t UnreceivedWrites::latest_gap_ms(ActorId id, const Actor& actor, std::uint64_t limit,
                                              const causal::Seen& seen) {
  const auto is_open = [&](const Gap& gap) {
    const std::uint64_t last = std::min(gap.last, limit);
    return first_missing(id, gap.first, last, seen) <= last;
  };
  const auto latest = std::find_if(actor.gaps.rbegin(), actor.gaps.rend(), is_open);
  return latest == actor.gaps.rend() ? 0 : latest->at_ms;
}

}  // namespace starling::storage
