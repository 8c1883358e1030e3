#include "atomic/receipt_cache.hpp"

#include <algorithm>

namespace starling::atomic {

void ReceiptCache::add(PartitionId partition, const Receipt& receipt, Instant now) {
  if (find(receipt.fingerprint) != nullptr) return;
  chains_.resize(capacity_ / 2 + 1);
  std::uint64_t& newest = chains_[receipt.fingerprint % chains_.size()];
  const std::uint64_t number = first_ + entries_.size();
  entries_.push_back({receipt, now, static_cast<std::uint32_t>(number - std::max(newest, first_ - 1)), partition});
  newest = number;
  if (entries_.size() > capacity_) evict_oldest();
}

std::optional<std::size_t> ReceiptCache::index_of(std::uint64_t fingerprint) const {
  if (entries_.empty()) return std::nullopt;
  for (std::uint64_t number = chains_[fingerprint % chains_.size()]; number >= first_;) {
    const Entry& entry = entries_[number - first_];
    if (entry.receipt.fingerprint == fingerprint) return number - first_;
    number -= entry.chain_gap;
  }
  return std::nullopt;
}

const Receipt* ReceiptCache::find(std::uint64_t fingerprint) const {
  const auto index = index_of(fingerprint);
  return index ? &entries_[*index].receipt : nullptr;
}

void ReceiptCache::mark_stored(const Receipt& receipt) {
  if (const auto index = index_of(receipt.fingerprint)) entries_[*index].stored = true;
}

bool ReceiptCache::all_stored(std::span<const Receipt> receipts) const {
  return std::ranges::all_of(receipts, [this](const Receipt& receipt) {
    const auto index = index_of(receipt.fingerprint);
    return index && entries_[*index].stored;
  });
}

void ReceiptCache::expire(Instant now) {
  while (!entries_.empty() && entries_.front().added + lifetime < now) evict_oldest();
}

void ReceiptCache::evict_oldest() {
  evicted_ = entries_.front().added;
  entries_.pop_front();
  ++first_;
}

std::uint64_t ReceiptCache::remembered_ms(Instant now) const {
  return evicted_ ? static_cast<std::uint64_t>((now - *evicted_) / 1ms) : UINT64_MAX;
}

void ReceiptCache::copy_page(std::uint64_t cursor, NodeId owner, const ring::Ring& ring,
                             wire::AtomicSyncReply& reply) const {
  constexpr std::size_t page_entries = 4096;
  const std::size_t begin = std::max(cursor, first_) - first_;
  const std::size_t end = std::min(begin + page_entries, entries_.size());
  for (std::size_t i = begin; i < end; ++i)
    if (ring.owns(owner, entries_[i].partition)) reply.receipts.push_back({entries_[i].partition, entries_[i].receipt});
  reply.cursor = end < entries_.size() ? first_ + end : 0;
}

}  // namespace starling::atomic
