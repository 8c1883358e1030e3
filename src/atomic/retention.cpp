#include "atomic/retention.hpp"

#include <algorithm>

#include "base/ensure.hpp"

namespace starling::atomic {

namespace {

constexpr std::size_t other_ids_max = 1024;

void trim_list(Receipts::List& list, std::size_t size_min, std::size_t size_max, std::uint64_t window_ms,
               std::uint64_t now_ms) {
  auto& entries = list.entries;
  const auto is_old = [&](const Receipt& receipt) { return receipt.applied_ms + window_ms < now_ms; };
  const auto old = static_cast<std::size_t>(std::ranges::count_if(entries, is_old));
  const std::size_t kept = std::clamp(entries.size() - old, size_min, size_max);
  if (entries.size() <= kept) return;
  if (!std::ranges::is_sorted(entries, {}, &Receipt::applied_ms))
    std::ranges::stable_sort(entries, {}, &Receipt::applied_ms);
  const auto first_kept = entries.end() - static_cast<std::ptrdiff_t>(kept);
  const std::uint64_t last_forgotten = std::prev(first_kept)->applied_ms;
  // `forgotten_ms` covers each dropped receipt, so its retry ends in doubt and is not applied again.
  list.forgotten_ms = std::max(list.forgotten_ms, last_forgotten);
  // The acceptors were not handed these receipts, so the marker stops vouching for their times.
  for (Receipt& receipt : entries)
    if (receipt.fingerprint == marker_id) receipt.sequence = std::max(receipt.sequence, last_forgotten);
  entries.erase(entries.begin(), first_kept);
}

}  // namespace

std::uint64_t corrected(std::uint64_t date_ms, const ClusterTime& time, std::uint64_t set_back_ms) {
  ensure(time.latest.has_value(), "a date is corrected by the cluster's time");
  const std::uint64_t now_ms = time.latest->unix_ms;
  return date_ms <= now_ms ? date_ms : std::min(date_ms - std::min(date_ms, set_back_ms), now_ms);
}

void date_receipts(Receipts& receipts, const ClusterTime& time, std::uint64_t set_back_ms) {
  if (!time.latest) return;
  receipts.since_ms = corrected(receipts.since_ms, time, set_back_ms);
  for (Receipts::List* list : {&receipts.sessions, &receipts.others}) {
    list->forgotten_ms = corrected(list->forgotten_ms, time, set_back_ms);
    for (Receipt& receipt : list->entries) receipt.applied_ms = std::min(receipt.applied_ms, time.latest->unix_ms);
  }
}

void trim_receipts(Receipts& receipts, std::uint64_t now_ms, std::size_t kept_min) {
  trim_list(receipts.sessions, kept_min, format::receipt_sessions_max, retry_window_ms, now_ms);
  trim_list(receipts.others, kept_min, other_ids_max, request_id_window_ms, now_ms);
}

}  // namespace starling::atomic
