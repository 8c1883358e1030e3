#include "storage/changes/item_changes.hpp"

#include <iterator>

#include "causal/codec.hpp"

namespace starling::storage {

namespace {

constexpr std::size_t change_logs_max = 16'384;
/// A long backlog must not displace the new writes, which alone name the reaped deletes.
constexpr std::size_t walked_writes_max = 16'384;
constexpr std::uint64_t change_log_idle_ms = 300'000;

/// Returns the dots without the last of each actor. A walk from there also serves watches that are a little behind.
causal::Seen without_latest(const causal::Seen& dots) {
  constexpr std::uint64_t latest = 1000;
  causal::VersionVector limits;
  for (const auto [actor, last] : dots.maxima().entries())
    if (last > latest) limits.advance({actor, last - latest});
  return dots.up_to(limits);
}

}  // namespace

/// Goes by name, which suits a narrow range or a backlog, until that meets many old writes. Then it goes by dot.
std::set<Bytes> ItemChanges::Log::names_of(const ring::ItemRange& range, const Wanted& wanted,
                                           std::size_t limit) const {
  constexpr std::size_t passed_max = 64;
  std::set<Bytes> names;
  auto entry = by_name.lower_bound({range.start, {}});
  for (std::size_t visited = 0; visited < passed_max + 4 * names.size(); ++visited, ++entry) {
    if (entry == by_name.end() || !range.contains(entry->first) || names.size() == limit) return names;
    if (wanted.contains(entry->second)) names.emplace(entry->first);
  }
  for (auto next = writes.begin(); next != writes.end();) {
    const auto& [dot, name] = *next++;
    if (const std::uint64_t base = wanted.since.base()[dot.actor]; dot.n <= base) {
      next = writes.upper_bound({dot.actor, base});
    } else if (range.contains(name) && (names.size() < limit || name < *names.rbegin()) && wanted.contains(dot)) {
      names.insert(name);
      if (names.size() > limit) names.erase(std::prev(names.end()));
    }
  }
  return names;
}

ItemChanges::Walk* ItemChanges::Log::walk_from(const Bytes& sort_key) {
  const auto next = walks.upper_bound(sort_key);
  return next == walks.begin() ? nullptr : &std::prev(next)->second;
}

std::optional<ItemChanges::Walk> ItemChanges::Log::missing_walk(ring::ItemRange range, const causal::Seen& since) {
  if (!since.covers(evicted)) return Walk{std::move(range), since};
  if (since.covers(earlier)) return std::nullopt;
  const Walk* done = walk_from(range.start);
  const bool reaches_start = done != nullptr && (done->range.end.empty() || done->range.end >= range.start);
  if (!reaches_start || !since.covers(done->floor)) return Walk{std::move(range), without_latest(since)};
  if (done->range.end.empty() || !range.contains(done->range.end)) return std::nullopt;
  range.start = done->range.end;
  return Walk{std::move(range), done->floor};
}

ItemChanges::Found ItemChanges::find(const ring::ItemRange& range, const Wanted& wanted, std::size_t limit,
                                     Partition partition, std::uint64_t now_ms) {
  drop_unused(now_ms);
  const Token collection = ring::token_of(range.collection);
  if (logs_.size() == change_logs_max && !logs_.contains(collection)) {
    const auto any = logs_.lower_bound(collection);
    logs_.erase(any != logs_.end() ? any : logs_.begin());
  }
  Log& log = logs_[collection];
  // A new log vouches for no dot that was seen before it. A watch that lacks one of those must walk the rows.
  if (log.collection != range.collection || log.life != partition.life)
    log = {range.collection, partition.life, partition.seen};
  log.used_ms = now_ms;
  return {log.names_of(range, wanted, limit), log.missing_walk(range, wanted.since),
          wanted.since.covers(log.earlier) && wanted.since.covers(log.evicted_deletes)};
}

void ItemChanges::record(const ring::Key& key, const causal::Object& row, const causal::Seen& seen,
                         std::uint64_t now_ms) {
  drop_unused(now_ms);
  const auto item = ring::is_item(key.kind) ? ring::split_item(key.bytes) : std::nullopt;
  const auto found = item ? logs_.find(ring::token_of(item->prefix)) : logs_.end();
  if (found == logs_.end()) return;
  for (const causal::Sibling& sibling : row.siblings)
    if (!found->second.earlier.contains(sibling.dot))
      add(found->second, key.key(), {found->first, sibling.dot, seen.base().covers(sibling.dot), sibling.tombstone});
}

void ItemChanges::record(Walk walk, const std::map<causal::Dot, Bytes>& writes) {
  const Token collection = ring::token_of(walk.range.collection);
  Log& log = logs_.at(collection);
  if (log.writes.size() + writes.size() > walked_writes_max) return;
  for (const auto& [dot, name] : writes) add(log, name, {collection, dot});
  const auto& [prefix, start, end, reverse] = walk.range;
  if (Walk* done = log.walk_from(start);
      done && !start.empty() && done->range.end == start && done->floor == walk.floor) {
    done->range.end = end;
    return;
  }
  if (walk_bytes_ > bytes_max_) {
    for (auto& entry : logs_) entry.second.walks.clear();
    walk_bytes_ = 0;
  }
  walk_bytes_ += 2 * ring::bytes_of_change(prefix + start + end) + causal::encode(walk.floor).size();
  log.walks.insert_or_assign(Bytes(start), walk);
}

void ItemChanges::add(Log& log, BytesView sort_key, Write write) {
  if (log.evicted.contains(write.dot)) return;
  const auto [entry, is_new] = log.writes.try_emplace(write.dot, sort_key);
  if (!is_new) return;
  log.by_name.emplace(entry->second, write.dot);
  write.bytes = ring::bytes_of_change(sort_key);
  bytes_ += order_.emplace_back(write).bytes;
  while (bytes_ > bytes_max_) forget_oldest();
}

void ItemChanges::forget_oldest() {
  const Write write = order_.front();
  order_.pop_front();
  bytes_ -= write.bytes;
  const auto found = logs_.find(write.collection);
  if (found == logs_.end()) return;
  Log& log = found->second;
  const auto entry = log.writes.extract(write.dot);
  if (!entry) return;
  log.by_name.erase({entry.mapped(), write.dot});
  const auto add_to = [&](causal::Seen& dots) {
    // Including the earlier dots, which belong to other keys, keeps the set small.
    if (write.follows_all) dots.join(write.dot.actor, {write.dot.n, {}});
    dots.add(write.dot);
  };
  // The dot moves from `writes` to `evicted`, so a watch that lacks it gets a walk rather than missing the write.
  add_to(log.evicted);
  if (write.deletes) add_to(log.evicted_deletes);
}

void ItemChanges::drop_unused(std::uint64_t now_ms) {
  if (now_ms < swept_ms_ + change_log_idle_ms) return;
  std::erase_if(logs_, [&](const auto& entry) { return entry.second.used_ms < swept_ms_; });
  swept_ms_ = now_ms;
}

}  // namespace starling::storage
