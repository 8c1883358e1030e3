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
  ReceiptLog(const std::map<std::string, Bytes>& records, ReceiptCache& cache);

  /// Moves the receipts found at the start into the cache. Later calls do nothing.
  void restore(Instant now);
  /// Caches and saves the receipts. Storage keeps the order, so it answers before any write that is submitted later.
  void append(PartitionId partition, std::span<const Receipt> receipts, Step& step);
  /// Returns the newest command in storage. There must be one.
  wire::RequestId last_save() const { return saving_.rbegin()->first; }
  /// Ignores the answers to other commands.
  void on_storage(wire::RequestId request, bool saved);

  /// Records that receipts up to the present may be missing, because the node has lost data.
  void mark_loss();
  /// Records whether the node is gaining partitions. Their receipts up to the end of that time are copied, not stored.
  void set_gaining(bool gaining);
  /// Gives the marks a time once it is known, and saves them.
  void date_marks(Step& step);
  /// Returns a lower bound of the last loss's age. After a restart, a gain counts as a loss.
  std::uint64_t ms_since_loss(const ClusterTime& time) const;

 private:
  using Entries = std::vector<wire::AtomicSyncReply::Cached>;
  void save_page(Step& step);

  ReceiptCache& cache_;
  Entries loaded_;
  Entries page_;  ///< the newest
  std::uint64_t page_number_{};
  std::map<wire::RequestId, Entries> saving_;
  std::uint64_t loss_{};  ///< ms since 1970; 0: none
  std::uint64_t gain_{};
  bool gaining_{};
  bool marks_unsaved_{};
};

}  // namespace starling::atomic
