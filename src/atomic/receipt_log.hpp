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
class ReceiptLog {
 public:
  explicit ReceiptLog(const std::map<std::string, Bytes>& records);

  /// Moves the receipts found at the start into the cache. Later calls do nothing.
  void restore(ReceiptCache& cache, Instant now);
  /// Saves the receipts. Storage keeps the order, so they are durable before any write that is submitted later.
  void append(PartitionId partition, std::span<const Receipt> receipts, Step& step);

 private:
  using Entries = std::vector<wire::AtomicSyncReply::Cached>;
  void save_page(Step& step) const;

  Entries loaded_;
  Entries page_;  ///< the newest
  std::uint64_t page_number_{};
};

}  // namespace starling::atomic
