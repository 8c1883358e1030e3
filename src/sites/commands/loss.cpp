#include "sites/commands/loss.hpp"

#include <algorithm>
#include <utility>

#include "causal/closed_mark.hpp"

namespace starling::sites {

namespace {

/// A term above this one is the time of a forced promotion.
constexpr std::uint64_t counted_term_max = std::uint64_t{1} << 40;

causal::Dot dot_of(const wire::WriteDigest& write) { return {write.actor, write.n}; }
bool beats(const wire::WriteDigest& one, const wire::WriteDigest& other) {
  return !one.is_kept && !other.is_kept && std::pair(one.hlc, dot_of(one)) > std::pair(other.hlc, dot_of(other));
}

/// Returns whether the source has later dots of an actor that both know. A restored copy has none beyond its origin.
bool has_continued(const Loss& loss) {
  for (std::size_t at = 0; at < loss.remover.seen.size(); ++at) {
    const causal::VersionVector own = loss.holder.seen[at].seen.maxima();
    const causal::VersionVector theirs = loss.remover.seen[at].seen.maxima();
    if (std::ranges::any_of(own.entries(), [&](causal::Dot last) { return theirs[last.actor] > last.n; })) return true;
  }
  return false;
}

}  // namespace

bool has_new_touch(const wire::WriteDigest& write, const SiteMap::Site& at, std::size_t partition) {
  return write.toucher && !at.seen[partition].seen.contains({write.toucher, write.touch_n});
}

std::vector<wire::WriteDigest> Loss::lost_values(const wire::RowDigest& held, const wire::RowDigest& other,
                                                 std::size_t partition) const {
  std::vector<wire::WriteDigest> lost;
  for (const wire::WriteDigest& write : held.writes) {
    const auto same = std::ranges::find(other.writes, dot_of(write), dot_of);
    const bool was_removed = same == other.writes.end() && remover.seen[partition].seen.contains(dot_of(write));
    // Of concurrent touches, the longest wins.
    const bool was_shortened = same != other.writes.end() && same->hidden && has_new_touch(*same, holder, partition) &&
                               !has_new_touch(write, remover, partition);
    const auto wins = [&](const wire::WriteDigest& one) {
      return beats(one, write) && held.content != other.content && !holder.seen[partition].seen.contains(dot_of(one));
    };
    if (!write.hidden ? was_removed || was_shortened || std::ranges::any_of(other.writes, wins)
                      : was_removed && write.is_awaited)
      lost.push_back(write);
  }
  return lost;
}

bool has_closed_history(const Loss& loss) {
  const auto has_closed = [](const causal::Seen& one, const causal::Seen& other) {
    return std::ranges::any_of(other.actors_above({}),
                               [&](ActorId actor) { return causal::is_closed_for(actor, one.base(), other.base()); });
  };
  for (std::size_t at = 0; at < loss.holder.seen.size(); ++at) {
    const causal::Seen &own = loss.holder.seen[at].seen, &theirs = loss.remover.seen[at].seen;
    if (has_closed(own, theirs) || has_closed(theirs, own)) return true;
  }
  return false;
}

bool harms_production(const Loss& loss, const ring::Homes& homes) {
  const ring::Home& home = homes.others;
  if (home.term == 0 && !has_continued(loss)) return loss.deleted + loss.replaced > 0;
  if (loss.deleted == 0) return false;
  if (home.term == 0) return 2 * loss.deleted > loss.keys;
  const bool was_promoted = home.failovers == 0 || home.term > counted_term_max;
  return loss.deleted == loss.keys || (homes.is_shared() ? home.site == loss.site : was_promoted);
}

bool empties_home(const Loss& loss, const ring::Homes& homes) {
  return homes.others.site == loss.site && 2 * loss.deleted > loss.keys;
}

}  // namespace starling::sites
