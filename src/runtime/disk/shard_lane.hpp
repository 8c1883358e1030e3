#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <span>
#include <vector>

#include "runtime/disk/disk_batch.hpp"
#include "storage/boot.hpp"
#include "storage/engine.hpp"
#include "storage/scheduler.hpp"
#include "storage/shard.hpp"
#include "storage/unsynced_puts.hpp"

namespace starling::runtime {

/// The one way to a shard: one thread at a time is inside.
///
/// Writes always go through the disk thread, for a commit waits for the disk. A read is 2 µs of CPU
/// from memory, and waking another thread for it costs ten times that; so the loop may step in and
/// read, if and only if the disk thread is not inside. It never waits for its turn.
///
/// While a commit waits for the disk its thread steps out, if the engine lets it. What the commit has changed could
/// still be lost, so those keys are not read then (storage::PendingChanges).
///
/// Nobody waits inside for a read: its command is parked in the scheduler, while other threads read.
class ShardLane {
 public:
  /// `sending`: as the shard's directory was booted.
  ShardLane(storage::Engine& engine, storage::Shard& shard, storage::Sending sending = storage::Sending::after_sync);
  ~ShardLane();
  ShardLane(const ShardLane&) = delete;
  ShardLane& operator=(const ShardLane&) = delete;

  /// Empty when the other thread is inside.
  std::unique_lock<std::mutex> try_enter() { return {inside_, std::try_to_lock}; }
  /// For the disk thread. The loop is inside for microseconds only.
  std::unique_lock<std::mutex> enter() { return std::unique_lock(inside_); }
  /// Only while holding what one of these two gave. For a Get or a GetDigest.
  bool may_read(const storage::Command& command) const { return shard_.may_read(command); }
  void expect(std::span<const storage::Command> commands) { shard_.expect(commands); }
  storage::Scheduler<port::Ticket>& scheduler() { return scheduler_; }
  void read_by(const storage::Engine::StartReads& start) { engine_.read_by(start); }

  /// Called by the disk thread when it has stepped out to wait for the disk. It may enter() and read.
  std::function<void()> before_waiting;

  /// Is told of puts that may go to the other replicas before the sync.
  using Unsynced = std::function<void(storage::UnsyncedPuts)>;
  /// One transaction, one commit. The batch gains the commands that resume, and loses those that are parked.
  std::vector<Result<storage::Answer>> run(DiskBatch& batch, const Unsynced& unsynced = {});
  /// A step of housekeeping. True: there is more to do.
  Result<bool> maintain(storage::Engine::Pace pace);
  /// See Shard::check_files().
  Result<> check_files();

  struct Counts {
    std::uint64_t keys{};
    std::uint64_t index_entries{};
    std::uint64_t index_capacity{};
    std::uint64_t tombstones{};
    std::vector<storage::CollectionSize> collections{};  ///< the largest
  };
  /// Never waits. While the disk thread is inside, `keys` dates from the previous call.
  Counts counts();
  std::uint64_t index_entries() const { return index_entries_; }
  /// Applies from the next batch on. Never waits.
  void set_index_capacity(std::uint64_t entries) { index_capacity_ = entries; }

 private:
  Result<> wait_outside(const std::function<Result<>()>& wait);
  void count_rows();

  std::mutex inside_;
  storage::Engine& engine_;
  storage::Shard& shard_;
  storage::Scheduler<port::Ticket> scheduler_{shard_};
  storage::Sending sending_;
  std::atomic<std::uint64_t> index_capacity_ = engine_.index_usage().capacity;
  std::atomic<std::uint64_t> index_entries_ = engine_.index_usage().entries;
  std::atomic<std::uint64_t> keys_{};
  std::atomic<std::uint64_t> tombstones_{};
  std::atomic<bool> keys_wanted_{};
  std::mutex collections_mutex_;
  std::vector<storage::CollectionSize> collections_;
  bool is_at_work_{};                          ///< the disk thread is; a start and a stop commit without the lane
  std::span<const storage::Command> running_;  ///< while they are executed and written
};

}  // namespace starling::runtime
