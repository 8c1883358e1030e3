#include "storage/changes/change_cache.hpp"

#include <utility>

namespace starling::storage {
namespace {

/// The memory of a write's two entries, without its key.
constexpr std::size_t cached_write_bytes = 176;

}  // namespace

bool ChangeCache::Log::add(causal::Dot dot, Write write) {
  auto& of_actor = writes[dot.actor];
  const std::size_t before = of_actor.size();
  of_actor.try_emplace(of_actor.end(), dot.n, std::move(write));
  return of_actor.size() > before;
}

void ChangeCache::Log::forget(causal::Dot dot) {
  auto& of_actor = writes[dot.actor];
  if (of_actor.empty()) return;
  const auto write = of_actor.begin()->first == dot.n ? of_actor.begin() : of_actor.find(dot.n);
  if (write == of_actor.end()) return;
  of_actor.erase(write);
  forgotten.advance(dot);
}

void ChangeCache::follow(Scope scope, const causal::Seen& seen, std::uint64_t now_ms) {
  const auto [entry, is_new] = logs_.try_emplace(scope);
  if (is_new) entry->second.forgotten = seen.maxima();
  entry->second.read_ms = now_ms;
}

void ChangeCache::record(PartitionId partition, const ring::Key& key, const causal::Object& row, ClusterId origin,
                         std::uint64_t now_ms) {
  if (!ring::holds_plain_values(key.kind) && !ring::is_register(key.kind)) return;
  const Scope scope{partition, ring::is_register(key.kind) ? Rows::registers : Rows::plain};
  const auto found = logs_.find(scope);
  if (found == logs_.end()) return;
  Log& log = found->second;
  const auto bytes = static_cast<std::uint32_t>(cached_write_bytes + key.bytes.size());
  for (const causal::Sibling& sibling : row.siblings) {
    if (log.forgotten.covers(sibling.dot)) continue;
    if (!log.add(sibling.dot, {key, origin, now_ms, sibling.tombstone})) continue;
    arrivals_.push_back({scope, bytes, sibling.dot, now_ms});
    bytes_ += bytes;
  }
  if (log.read_ms + life_ms < now_ms)
    std::erase_if(logs_, [&](const auto& entry) { return entry.second.read_ms + life_ms < now_ms; });
  evict(now_ms);
}

void ChangeCache::evict(std::uint64_t now_ms) {
  while (!arrivals_.empty() && (bytes_ > bytes_max_ || logs_.empty() || arrivals_.front().at_ms + life_ms < now_ms)) {
    const Arrival& oldest = arrivals_.front();
    if (const auto log = logs_.find(oldest.scope); log != logs_.end()) log->second.forget(oldest.dot);
    bytes_ -= oldest.bytes;
    arrivals_.pop_front();
  }
}

void ChangeCache::forget(PartitionId partition) {
  for (const Rows rows : {Rows::plain, Rows::registers}) logs_.erase({partition, rows});
}

bool ChangeCache::visit(Scope scope, const causal::Seen& seen, const causal::Seen& since,
                        const Visitor& visitor) const {
  const auto log = logs_.find(scope);
  if (log == logs_.end() || !since.covers(seen, log->second.forgotten)) return false;
  for (const auto& [actor, writes] : log->second.writes) {
    const std::uint64_t known = since.base()[actor];
    if (known >= seen.max(actor)) continue;
    for (auto next = writes.rbegin(); next != writes.rend() && next->first > known; ++next)
      if (const causal::Dot dot{actor, next->first}; !since.contains(dot)) visitor(dot, next->second);
  }
  return true;
}

}  // namespace starling::storage
