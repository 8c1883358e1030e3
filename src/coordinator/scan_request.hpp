#pragma once

#include <set>
#include <vector>

#include "coordinator/asking.hpp"
#include "coordinator/scan_cursor.hpp"
#include "port/event.hpp"
#include "storage/commands.hpp"
#include "wire/messages.hpp"

namespace starling::coordinator {

/// A page over the whole store, in token order: partition after partition, R replicas of each are
/// asked for their rows, and what lives in the joined rows is shown. A page ends when it is full,
/// when half of its time is gone, or with the store; its cursor says where the next one begins.
///
/// Values are read at one replica first. The others get the digests of its rows, and send only the rows that differ.
///
/// Atomic keys are listed from a majority. Where its rows differ, the highest proposal may never be chosen, so a
/// replica is asked for a linearizable read of that key. A scan repairs nothing, so rows without values go no further.
class ScanRequest {
 public:
  /// `start` is what the request's cursor means.
  ScanRequest(port::ClientToken client, port::ScanRequest request, ScanCursor start, const Step& step);
  ScanRequest(port::ClientToken client, const port::BackupScanRequest& request, ScanCursor start, const Step& step);

  /// Asks for the next rows.
  Progress begin(Step& step);
  Progress on_storage(Result<storage::Answer> answer, Step& step);
  Progress on_message(NodeId from, const wire::ScanReply& reply, Step& step);
  Progress on_message(NodeId from, wire::AtomicOutcome read, Step& step);
  Progress on_late(Step& step);
  Progress on_peer_lost(NodeId peer, Step& step);
  Progress on_ring(Step& step);
  void on_deadline(Step& step);

 private:
  void ask(std::uint32_t place, Step& step);
  Progress ask_more(Step& step);
  Progress ask_to_confirm(Step& step);
  Progress stall(Step& step);
  Progress take(std::uint32_t place, Result<storage::ScanAnswer> page, Step& step);
  Progress failed(std::uint32_t place, ErrorCode why, Step& step);
  Progress advance(Step& step);
  Result<> show_register(const storage::ScannedRow& row, Step& step);
  void show_atomic(const ring::Key& key, wire::AtomicResult state);
  Result<> show(storage::ScannedRow row, Step& step);
  Result<> copy(storage::ScannedRow row);
  void add_copy(port::BackupReply::Item item, std::uint64_t sum);
  Progress answer_with_summaries(Step& step);
  void count(std::size_t bytes, const std::vector<Bytes>& values);
  bool full() const;
  Progress finish(Step& step);
  Progress give_up(Error error, Step& step);

  port::ClientToken client_;
  bool all_buckets_{};  ///< see port::every_bucket
  bool copies_{};       ///< one partition, as it is stored
  bool atomic_{};
  bool names_only_{};
  bool receipts_{};
  bool summary_{};
  ring::ScanRanges ranges_;  ///< see port::BackupScanRequest
  Bytes prefix_;             ///< of ring::Key::bytes
  port::QuorumLevel level_;
  std::uint32_t rows_left_{};
  std::uint32_t bytes_left_{};
  Instant half_time_;
  Token first_;
  ScanCursor start_;
  ScanCursor at_;
  bool at_end_{};
  std::optional<Asking> asking_;  ///< for the rows behind `at_`
  Epoch version_;                 ///< of the partition, for which they are asked
  bool stalled_{};                ///< too few can answer until all go by the same ring
  std::uint32_t confirmers_{};    ///< replicas to ask once the first page is here; 0: all are asked at once
  std::vector<storage::ScanAnswer> pages_;
  storage::ScanAnswer joined_;
  std::size_t next_row_{};        ///< of `joined_`
  std::set<ring::Key> disputed_;  ///< atomic keys on which the pages differ
  NodeId reader_;                 ///< the peer that reads them
  std::vector<port::ScanReply::Item> items_;
  port::BackupReply copied_;  ///< in place of `items_`, if it copies
};

}  // namespace starling::coordinator
