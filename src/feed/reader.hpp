#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "feed/partition_pass.hpp"

namespace starling::feed {

/// What to do with a partition whose position is at the start.
enum class Start : std::uint8_t {
  deliver,
  skip,  ///< delivers only later writes
  /// Leaves its keys to the next reply. Suppose that a reader applies a reply, and crashes before it has saved the
  /// position. It must hear of the deletes of those keys, so its old position must already follow their partitions.
  open,
};

struct ReadOptions {
  wire::ChangeFilter filter{};
  Start start{};
  bool names_only{};
  bool receipts{};
  bool all_deletes{};  ///< a first pass names the deleted keys too
  std::uint32_t changes_max = 1000;
  std::uint32_t bytes_max = 4 * 1024 * 1024;  ///< the last partition that is read may exceed it
  std::uint32_t pages_at_once = 8;  ///< until their values have proved small; the first of each page always fits
};

/// The result of one read of the feed.
struct Batch {
  std::vector<PartitionPass> partitions;
  std::uint64_t time_ms{};                      ///< had passed when the read began
  Epoch epoch{};                                ///< of the ring then
  std::uint64_t version_max{};                  ///< as in wire::SiteChangesReply
  std::uint64_t running_since_ms = UINT64_MAX;  ///< as in NameRound
};

/// Reads changes until each partition has ended a pass, the reply is full, or about a second has gone by. Earlier
/// partitions have priority. It does not wait for writes, and searches only where `reports` allows for a change.
void read_changes(sites::Runner& runner, std::vector<PartitionPass> partitions, const ReadOptions& options,
                  std::shared_ptr<ReplicaReports> reports, std::function<void(Batch)> then);

}  // namespace starling::feed
