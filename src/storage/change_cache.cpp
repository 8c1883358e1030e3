#include "storage/change_cache.hpp"

namespace starling::storage {
namespace {

/// The memory of a write's two entries, without its key.
constexpr std::size_t cached_write_bytes = 176;

}  // namespace

void ChangeCache::follow(PartitionId partition, const causal::Seen& seen, std::uint64_t now_ms) {
  const auto [entry, is_new] = logs_.try_emplace(partition);
  if (is_new) entry->second.forgotten = seen.maxima();
  entry->second.read_ms = now_ms;
}

void ChangeCache::record(PartitionId partition, const ring::Key& key, const causal::Object& row, ClusterId origin,
                         std::uint64_t now_ms) {
  const auto found = logs_.find(partition);
  if (found == logs_.end() || (!ring::holds_plain_values(key.kind) && !ring::is_register(key.kind))) return;
  Log& log = found->second;
  const auto bytes = static_cast<std::uint32_t>(cached_write_bytes + key.bytes.size());
  for (const causal::Sibling& sibling : row.siblings) {
    if (log.forgotten.covers(sibling.dot)) continue;
    if (!log.writes.try_emplace(sibling.dot, Write{key, origin, now_ms, sibling.tombstone}).second) continue;
    arrivals_.push_back({partition, bytes, sibling.dot, now_ms});
    bytes_ += bytes;
  }
  if (log.read_ms + life_ms < now_ms)
    std::erase_if(logs_, [&](const auto& entry) { return entry.second.read_ms + life_ms < now_ms; });
  evict(now_ms);
}

void ChangeCache::evict(std::uint64_t now_ms) {
  while (!arrivals_.empty() && (bytes_ > bytes_max_ || logs_.empty() || arrivals_.front().at_ms + life_ms < now_ms)) {
    const Arrival& oldest = arrivals_.front();
    if (const auto log = logs_.find(oldest.partition); log != logs_.end() && log->second.writes.erase(oldest.dot) != 0)
      log->second.forgotten.advance(oldest.dot);
    bytes_ -= oldest.bytes;
    arrivals_.pop_front();
  }
}

bool ChangeCache::visit(PartitionId partition, const causal::Seen& seen, const causal::Seen& since,
                        const Visitor& visitor) const {
  const auto log = logs_.find(partition);
  if (log == logs_.end() || !since.covers(seen, log->second.forgotten)) return false;
  const auto& writes = log->second.writes;
  for (const auto& [actor, dots] : seen.actors()) {
    const causal::Dot known{actor, since.base()[actor]};
    if (known.n >= dots.max()) continue;
    for (auto next = writes.upper_bound(known); next != writes.end() && next->first.actor == actor; ++next)
      if (!since.contains(next->first)) visitor(next->first, next->second);
  }
  return true;
}

}  // namespace starling::storage
