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
/// The log also records since when it is complete.
class ReceiptLog {
 public:
  explicit ReceiptLog(const std::map<std::string, Bytes>& records);

  /// Moves the receipts found at the start into the cache. Later calls do nothing.
  void restore(ReceiptCache& cache, Instant now);
  /// Saves the receipts. Storage keeps the order, so they are durable before any write that is submitted later.
  void append(PartitionId partition, std::span<const Receipt> receipts, Step& step);

  /// Both record that receipts up to the present may be missing: the node has lost data, or gained a partition.
  void mark_loss();
  void mark_gain();
  /// Gives the marks a time once it is known, and saves them.
  void date_marks(Step& step);
  /// Returns a lower bound of the last loss's age. After a restart, a gain counts as a loss.
  std::uint64_t ms_since_loss(const ClusterTime& time) const;

 private:
  using Entries = std::vector<wire::AtomicSyncReply::Cached>;
  void save_page(Step& step) const;

  Entries loaded_;
  Entries page_;  ///< the newest
  std::uint64_t page_number_{};
  std::uint64_t loss_{};  ///< ms since 1970; 0: none
  std::uint64_t gain_{};
  bool marks_unsaved_{};
};

}  // namespace starling::atomic
