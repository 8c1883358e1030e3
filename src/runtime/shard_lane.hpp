#pragma once

#include <functional>
#include <mutex>
#include <span>
#include <vector>

#include "storage/boot.hpp"
#include "storage/engine.hpp"
#include "storage/shard.hpp"
#include "storage/unsynced_puts.hpp"

namespace starling::runtime {

/// The one way to a shard: whoever is inside has it to himself.
///
/// Writes always go through the disk thread, for a commit waits for the disk. A read is 2 µs of CPU
/// from memory, and waking another thread for it costs ten times that; so the loop may step in and
/// read, if and only if the disk thread is not inside. It never waits for its turn.
///
/// While a commit waits for the disk its thread steps out, if the engine lets it. What the commit has changed could
/// still be lost, so nothing is read then of the partitions that it is about. The same holds while it reads a chunk.
class ShardLane {
 public:
  /// `sending`: as the shard's directory was booted.
  ShardLane(storage::Engine& engine, storage::Shard& shard, storage::Sending sending = storage::Sending::after_sync);
  ~ShardLane();
  ShardLane(const ShardLane&) = delete;
  ShardLane& operator=(const ShardLane&) = delete;

  /// Empty when somebody else is inside.
  std::unique_lock<std::mutex> try_enter() { return {inside_, std::try_to_lock}; }
  /// Only while holding what try_enter() gave, as long as that is held. For a Get or a GetDigest, of no chunk.
  bool may_read(const storage::Command& command) const;
  void expect(std::span<const storage::Command> commands) { shard_.expect(commands); }
  Result<storage::Answer> read(const storage::Command& command) { return shard_.read(command); }

  /// Called by the disk thread before it steps out. It may read as if it held what try_enter() gives.
  std::function<void()> before_waiting;

  /// Is told of puts that may go to the other replicas before the sync.
  using Unsynced = std::function<void(storage::UnsyncedPuts)>;
  /// One transaction, one commit.
  std::vector<Result<storage::Answer>> run(std::span<storage::Command> commands, const Unsynced& unsynced = {});
  /// A step of housekeeping. True: there is more to do.
  Result<bool> maintain(storage::Engine::Pace pace);

 private:
  Result<> wait_outside(const std::function<Result<>()>& wait);

  std::mutex inside_;
  storage::Engine& engine_;
  storage::Shard& shard_;
  storage::Sending sending_;
  bool is_at_work_{};                          ///< the disk thread is; a start and a stop commit without the lane
  std::span<const storage::Command> running_;  ///< empty between batches
  std::vector<PartitionId> unsynced_;          ///< of the commit that waits for the disk
};

}  // namespace starling::runtime
