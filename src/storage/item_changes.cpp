#include "storage/item_changes.hpp"

#include <iterator>

namespace starling::storage {

namespace {

constexpr std::size_t change_logs_max = 16'384;
constexpr std::size_t change_overhead_bytes = 128;
constexpr std::uint64_t change_log_idle_ms = 300'000;

}  // namespace

std::optional<std::set<BytesView>> ItemChanges::find(const ring::ItemRange& range, const causal::Seen& since,
                                                     std::size_t limit, Partition partition, std::uint64_t now_ms) {
  drop_unused(now_ms);
  const Token collection = ring::token_of(range.collection);
  if (logs_.size() == change_logs_max && !logs_.contains(collection)) {
    const auto any = logs_.lower_bound(collection);
    logs_.erase(any != logs_.end() ? any : logs_.begin());
  }
  Log& log = logs_[collection];
  if (log.collection != range.collection || log.life != partition.life)
    log = {range.collection, partition.life, partition.seen};
  log.used_ms = now_ms;
  if (!since.covers(log.forgotten)) return std::nullopt;

  std::set<BytesView> names;
  for (auto next = log.writes.begin(); next != log.writes.end();) {
    const auto& [dot, name] = *next++;
    if (const std::uint64_t base = since.base()[dot.actor]; dot.n <= base) {
      next = log.writes.upper_bound({dot.actor, base});
    } else if (!since.contains(dot) && range.contains(name)) {
      names.insert(name);
      if (names.size() > limit) names.erase(std::prev(names.end()));
    }
  }
  return names;
}

void ItemChanges::record(const ring::Key& key, const causal::Object& row, const causal::Seen& seen,
                         std::uint64_t now_ms) {
  drop_unused(now_ms);
  const auto collection = collection_of(key);
  const auto found = collection ? logs_.find(*collection) : logs_.end();
  if (found == logs_.end()) return;
  Log& log = found->second;
  for (const causal::Sibling& sibling : row.siblings) {
    if (log.forgotten.contains(sibling.dot) || !log.writes.try_emplace(sibling.dot, key.key()).second) continue;
    order_.push_back(
        {found->first, sibling.dot, change_overhead_bytes + key.key().size(), seen.base().covers(sibling.dot)});
    bytes_ += order_.back().bytes;
  }
  while (bytes_ > bytes_max_) forget_oldest();
}

void ItemChanges::forget_oldest() {
  const Write write = order_.front();
  order_.pop_front();
  bytes_ -= write.bytes;
  const auto log = logs_.find(write.collection);
  if (log == logs_.end() || log->second.writes.erase(write.dot) == 0) return;
  // Including the earlier dots, which belong to other keys, keeps the set small.
  if (write.follows_all) log->second.forgotten.join(write.dot.actor, {write.dot.n, {}});
  log->second.forgotten.add(write.dot);
}

void ItemChanges::drop_unused(std::uint64_t now_ms) {
  if (now_ms < swept_ms_ + change_log_idle_ms) return;
  std::erase_if(logs_, [&](const auto& entry) { return entry.second.used_ms < swept_ms_; });
  swept_ms_ = now_ms;
}

}  // namespace starling::storage
