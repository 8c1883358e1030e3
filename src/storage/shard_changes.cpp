// The commands with which other sites and the change feed read a shard.
#include <utility>

#include "causal/abbreviation.hpp"
#include "storage/change_search.hpp"
#include "storage/shard.hpp"

namespace starling::storage {
namespace {

/// Bounds the size of a feed's position.
constexpr std::size_t position_gaps_max = 32;

/// Returns whether the first page of a pass tells the reader anything.
bool has_news(const ChangedRows& page, causal::Seen since) {
  if (page.error || page.resync || !page.rows.empty() || !page.complete_to.bytes.empty()) return true;
  since.join(page.assumed);
  return !since.covers(page.seen);
}

}  // namespace

/// A read has no transaction. The next one saves the state, before any further dot leaves the node.
bool Shard::retire_actor_behind(PartitionId partition, const causal::Seen& seen_elsewhere) {
  causal::PartitionState& state = slot(partition).state;
  if (!state.actor() || seen_elsewhere.max(*state.actor()) <= state.counter()) return false;
  state.doubt_actor();
  touch(partition);
  return true;
}

Shard::Outcome<Answer> Shard::execute(const ReadChanges& read) {
  const std::uint64_t now_ms = replaced_.now_ms();
  ChangeSearch search(*engine_, baselines_, changes_, now_ms);
  ReadChangesAnswer answer;
  for (const auto& [keys, abbreviated, resync] : read.partitions) {
    if (auto may = may_be_read(keys.partition); !may) {
      answer.pages.push_back({keys.partition, std::move(may.error())});
      continue;
    }
    const bool actor_retired = retire_actor_behind(keys.partition, abbreviated);
    const bool needs_page = resync || actor_retired || !keys.after.bytes.empty();
    const causal::Seen& seen = slot(keys.partition).state.seen();
    changes_.follow({keys.partition, seen}, ChangeCache::Rows::plain, now_ms);
    if (!needs_page && abbreviated.covers(seen)) continue;
    if (search.bytes() > read.bytes_max || search.has_walked_enough()) {
      answer.postponed.push_back(keys.partition);
      continue;
    }
    causal::Seen since = causal::resolve(abbreviated, seen);
    auto found = search.read(read, {keys, seen, changes_.reaped(keys.partition), since}, resync);
    if (!found) return std::unexpected(std::move(found.error()));
    slot(keys.partition).damaged |= !*found;
    ChangedRows page = *found ? **std::move(found) : ChangedRows{keys.partition, std::move(found->error())};
    page.actor_retired = actor_retired;
    if (needs_page || has_news(page, std::move(since))) answer.pages.push_back(std::move(page));
  }
  return answer;
}

Shard::Outcome<Answer> Shard::execute(const ListHeld& list) {
  if (auto may = may_be_read(list.keys.partition); !may) return Result<Answer>(std::unexpected(std::move(may.error())));
  auto listed = ChangeSearch(*engine_, baselines_, changes_, replaced_.now_ms()).list_held(list.keys);
  if (!listed) return std::unexpected(std::move(listed.error()));
  slot(list.keys.partition).damaged |= !*listed;
  if (!*listed) return Result<Answer>(std::unexpected(std::move(listed->error())));
  return **std::move(listed);
}

Shard::Outcome<Answer> Shard::execute(const FindChanged& find) {
  has_had_readers_ = true;
  changes_.report_writes();
  const std::uint64_t now_ms = replaced_.now_ms();
  ChangeSearch search(*engine_, baselines_, changes_, now_ms);
  FindChangedAnswer answer;
  for (const auto& [keys, abbreviated, known, names_max, unsettled] : find.partitions) {
    if (search.has_walked_enough()) break;
    if (auto may = may_be_read(keys.partition); !may) {
      answer.partitions.emplace_back(std::unexpected(std::move(may.error())));
      continue;
    }
    const causal::Seen& seen = slot(keys.partition).state.seen();
    changes_.follow({keys.partition, seen}, ChangeCache::Rows::registers, now_ms);
    if (!find.registers_only) changes_.follow({keys.partition, seen}, ChangeCache::Rows::plain, now_ms);
    const causal::Seen since = causal::resolve(abbreviated, seen);
    auto found = search.find(find, {keys, seen, changes_.reaped(keys.partition), since}, names_max);
    if (is_deferred(found) && !answer.partitions.empty()) break;
    if (!found) return std::unexpected(std::move(found.error()));
    Result<ChangedKeys>& changed = answer.partitions.emplace_back(*std::move(found));
    slot(keys.partition).damaged |= !changed;
    if (!changed) continue;
    const auto arrival = changes_.arrival_of({keys.partition, seen}, unsettled);
    changed->lacks_deletes |= arrival == ChangeTracker::Arrival::skipped;
    changed->holds_unsettled = arrival == ChangeTracker::Arrival::complete;
    changed->seen = causal::abbreviate(seen, position_gaps_max);
    if (changed->seen == seen) continue;
    changed->seen.join(seen.intersection(abbreviated));
    changed->seen.join(seen.intersection(known));
  }
  return answer;
}

}  // namespace starling::storage
