#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "backup/core/fate.hpp"
#include "backup/core/records.hpp"
#include "backup/core/steps.hpp"

/// A restore brings only the latest writes of another cluster. The dots of the replaced ones never arrive, so `seen`
/// keeps gaps, and no row can drop its context or be freed. *Closing* makes the replicas adopt those dots.
/// docs/internals/ageing.md explains when that is safe.
namespace starling::backup {

/// What a restore has brought into one partition of the cluster.
struct RestoredPartition {
  causal::VersionVector clock;  ///< see core/partition_clock.hpp
  causal::Seen values{};        ///< the dots of those that have not expired
};

/// Collects that during a restore. The backup and the cluster may have different numbers of partitions.
class RestoredHistory {
 public:
  /// `is_whole`: the restore has selected all keys.
  RestoredHistory(std::uint32_t saved_partitions, std::uint32_t partitions, bool is_whole)
      : saved_partitions_(saved_partitions), partitions_(partitions), is_whole_(is_whole) {}

  void add_clock(std::uint32_t saved_partition, causal::VersionVector clock);
  /// Notes the context of a saved state.
  void add_context(BytesView key, const causal::VersionVector& context);
  /// `values`: the live dots of the saved state.
  void add_key(BytesView key, const std::vector<causal::Dot>& values, Fate fate);

  /// Returns nothing if the partition has no saved keys, or cannot be closed.
  std::optional<RestoredPartition> take(std::uint32_t partition);
  bool is_whole() const { return is_whole_; }
  /// Returns whether some keys of the taken partitions stay open, as do those that were written during the backup.
  bool leaves_gaps() const { return leaves_gaps_; }

 private:
  std::uint32_t partition_of(BytesView key) const;

  std::uint32_t saved_partitions_;
  std::uint32_t partitions_;
  bool is_whole_;
  bool leaves_gaps_{};
  std::map<std::uint32_t, causal::VersionVector> clocks_;  ///< by saved partition
  std::map<std::uint32_t, causal::Seen> values_;
  std::map<std::uint32_t, causal::VersionVector> contexts_;  ///< joined
};

/// Reads one partition of the cluster, and closes it.
class HistoryClosing {
 public:
  /// Closes it up to the backup's clock, which loses nothing. Fails with `invalid` unless the cluster has taken all
  /// saved values, and has no others that the clock covers.
  HistoryClosing(Cluster& cluster, std::uint32_t partition, RestoredPartition restored)
      : cluster_(cluster), partition_(partition), restored_(std::move(restored)) {}
  /// Closes it up to the highest dots in its rows. That may include writes that no backup has brought yet, so the
  /// cluster then refuses joins and links from that history (causal/closed_mark.hpp).
  HistoryClosing(Cluster& cluster, std::uint32_t partition) : cluster_(cluster), partition_(partition) {}

  bool done() const { return stage_ == Stage::done; }
  /// Sends one request. After an error the call can be repeated.
  void next(Completion done);

 private:
  enum class Stage : std::uint8_t { reading, closing, done };

  api::Result<void> on_page(api::StoredPage page);

  Cluster& cluster_;
  std::uint32_t partition_;
  std::optional<RestoredPartition> restored_;
  WallTime now_ = cluster_.now();
  Stage stage_{};
  Bytes cursor_;
  causal::VersionVector highest_;  ///< of the rows' contexts, where they exceed what the replicas have seen
};

}  // namespace starling::backup
