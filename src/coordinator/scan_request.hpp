#pragma once

#include <optional>
#include <vector>

#include "coordinator/disputes.hpp"
#include "coordinator/read_ahead.hpp"
#include "coordinator/scan_cursor.hpp"
#include "port/event.hpp"
#include "storage/commands.hpp"
#include "wire/messages.hpp"

namespace starling::coordinator {

/// A page over the whole store, in token order: partition after partition, R replicas of each are
/// asked for their rows, and what lives in the joined rows is shown. A page ends when it is full,
/// when half of its time is gone, or with the store; its cursor says where the next one begins.
/// Where a round takes long, the following partitions are read ahead, as many as the page will probably hold.
///
/// A scan repairs nothing, so rows without values go no further.
class ScanRequest final : public PageReader {
 public:
  /// `start` is what the request's cursor means.
  ScanRequest(port::ClientToken client, port::ScanRequest request, ScanCursor start, const Step& step);
  ScanRequest(port::ClientToken client, const port::BackupScanRequest& request, ScanCursor start, const Step& step);

  /// Asks for the next rows.
  Progress begin(Step& step);
  Progress on_part_done(Step& step);

 private:
  Progress on_pages(std::vector<storage::ScanAnswer> pages, Step& step) override;
  storage::Scan scan_of(const ScanCursor& from, const ring::Ring& ring) const;
  Progress take_pages(std::vector<storage::ScanAnswer> pages, std::span<const NodeId> replicas, Step& step);
  void read_ahead(Step& step);
  Progress advance(storage::ScanAnswer joined, Step& step);
  bool lists(ring::KeyKind kind) const;
  Result<> show(storage::ScannedRow row, Step& step);
  Result<> copy(storage::ScannedRow row);
  void add_copy(port::BackupReply::Item item, std::uint64_t sum);
  Progress finish(Step& step);
  Progress give_up(Error error, Step& step) override;

  port::ClientToken client_;
  bool all_buckets_{};  ///< see port::every_bucket
  bool copies_{};       ///< one partition, as it is stored
  ring::KeyKind kind_;  ///< of the keys that it lists
  bool names_only_{};
  bool receipts_{};
  bool summary_{};
  format::ScanRanges ranges_;  ///< see port::BackupScanRequest
  Bytes prefix_;             ///< of ring::Key::bytes
  PageBudget budget_;
  Token first_;
  ScanCursor start_;
  ScanCursor at_;
  bool at_end_{};
  std::optional<Disputes> disputes_;  ///< of the last pages
  bool had_no_rows_{};                ///< in these
  Instant round_began_;
  bool is_far_{};  ///< the last round of its own took long
  std::uint32_t partitions_read_{};
  std::vector<PartStates<PagesAhead>::Handle> ahead_;  ///< of consecutive partitions
  std::vector<port::ScanReply::Item> items_;
  port::BackupReply copied_;  ///< in place of `items_`, if it copies
};

}  // namespace starling::coordinator
