#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "atomic/register.hpp"
#include "base/time.hpp"
#include "ring/ring.hpp"

namespace starling::atomic {

/// Holds the receipts that have left their rows, and forgets the oldest first. A busy key has far more of them within a
/// client's timeout than its row could carry.
class ReceiptCache {
 public:
  static constexpr Duration lifetime = 10min;

  explicit ReceiptCache(std::size_t capacity = 1'000'000) : capacity_(capacity) {}

  void add(PartitionId partition, const Receipt& receipt, Instant now);
  /// Returns null if the receipt is unknown.
  const Receipt* find(std::uint64_t fingerprint) const;
  /// Records that the receipt has reached this node's disk.
  void mark_stored(const Receipt& receipt);
  bool all_stored(std::span<const Receipt> receipts) const;
  void expire(Instant now);
  /// Returns the age below which no receipt has been evicted.
  std::uint64_t remembered_ms(Instant now) const;
  /// Fills the reply's receipts and cursor with one page of the partitions that `owner` has.
  void copy_page(std::uint64_t cursor, NodeId owner, const ring::Ring& ring, wire::AtomicSyncReply& reply) const;

 private:
  /// Entries are numbered consecutively, and each hash chain runs from newer to older ones. A chain ends at a number
  /// below `first_`, so forgetting needs no unlinking.
  struct Entry {
    Receipt receipt;
    Instant added;
    std::uint32_t chain_gap{};  ///< the distance to the next entry of the chain
    PartitionId partition;
    bool stored{};
  };

  std::optional<std::size_t> index_of(std::uint64_t fingerprint) const;
  void evict_oldest();

  std::size_t capacity_;
  std::optional<Instant> evicted_;  ///< when the youngest evicted entry was added
  std::deque<Entry> entries_;
  std::uint64_t first_{1};
  std::vector<std::uint64_t> chains_;  ///< the newest entry of each; allocated on first use
};

}  // namespace starling::atomic
