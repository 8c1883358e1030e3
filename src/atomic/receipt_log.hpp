#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>

#include "atomic/receipt_cache.hpp"
#include "atomic/step.hpp"

namespace starling::atomic {

/// Stores the newest retired receipts in a ring of records, so that they outlive a restart of all replicas. The ring is
/// much smaller than the cache, because engines load and copy all records at once.
///
/// The log also keeps the *horizon*: the cluster time up to which this node may lack receipts, apart from those that
/// its cache has evicted.
class ReceiptLog {
 public:
  explicit ReceiptLog(const std::map<std::string, Bytes>& records);

  /// Moves the receipts found at the start into the cache. Later calls do nothing.
  void restore(ReceiptCache& cache, Instant now);
  /// Saves the receipts. Storage keeps the order, so they are durable before any write that is submitted later.
  void append(PartitionId partition, std::span<const Receipt> receipts, Step& step);
  /// Moves the horizon to the present, because the node has lost data or gained a partition.
  void mark_gap();
  /// Lowers the horizon to the present once the time is known, and saves it if mark_gap() has moved it.
  void settle_horizon(Step& step);
  /// Returns a lower bound of the time since the horizon.
  std::uint64_t remembered_ms(const ClusterTime& time) const;

 private:
  using Entries = std::vector<wire::AtomicSyncReply::Cached>;
  void save_page(Step& step) const;

  Entries loaded_;
  Entries page_;  ///< the newest
  std::uint64_t page_number_{};
  std::uint64_t horizon_{};  ///< ms since 1970; 0: none
  bool gap_unsaved_{};
};

}  // namespace starling::atomic
