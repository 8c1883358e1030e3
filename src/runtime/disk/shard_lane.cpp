#include "runtime/disk/shard_lane.hpp"

#include <algorithm>

#include "storage/access.hpp"

namespace starling::runtime {

ShardLane::ShardLane(storage::Engine& engine, storage::Shard& shard, storage::Sending sending)
    : engine_(engine), shard_(shard), sending_(sending) {
  engine_.wait_by([this](const std::function<Result<>()>& wait) { return wait_outside(wait); });
}

ShardLane::~ShardLane() { engine_.wait_by({}); }

std::vector<Result<storage::Answer>> ShardLane::run(DiskBatch& batch, const Unsynced& unsynced) {
  const std::lock_guard inside(inside_);
  is_at_work_ = true;
  engine_.set_index_capacity(index_capacity_);
  auto& commands = batch.commands;
  scheduler_.resume(batch.tickets, commands);
  running_ = commands;
  auto answers = scheduler_.write(batch.tickets, commands);
  if (unsynced && sending_ == storage::Sending::before_sync) unsynced(storage::unsynced_puts(commands, answers));
  running_ = {};
  shard_.sync(answers);
  index_entries_ = engine_.index_usage().entries;
  if (keys_wanted_.exchange(false)) count_rows();
  is_at_work_ = false;
  return answers;
}

/// Stays inside while a command about many keys may be half done: it shares buffers with reads.
Result<> ShardLane::wait_outside(const std::function<Result<>()>& wait) {
  const auto is_about_one_key = [](const storage::Command& command) { return storage::access_of(command).has_value(); };
  if (!is_at_work_ || !shard_.may_read_any() || !std::ranges::all_of(running_, is_about_one_key)) return wait();
  inside_.unlock();
  if (before_waiting) before_waiting();
  auto done = wait();
  inside_.lock();
  return done;
}

Result<bool> ShardLane::maintain(storage::Engine::Pace pace) {
  const std::lock_guard inside(inside_);
  is_at_work_ = true;
  auto kept = engine_.maintain(pace);
  is_at_work_ = false;
  if (!kept) return std::unexpected(std::move(kept.error()));
  return engine_.has_chores();
}

Result<> ShardLane::check_files() {
  const std::lock_guard inside(inside_);
  return shard_.check_files();
}

ShardLane::Counts ShardLane::counts() {
  if (const auto inside = try_enter())
    count_rows();
  else
    keys_wanted_ = true;
  const std::lock_guard lock(collections_mutex_);
  return {.keys = keys_,
          .index_entries = index_entries_,
          .index_capacity = index_capacity_,
          .tombstones = tombstones_,
          .collections = collections_};
}

void ShardLane::count_rows() {
  keys_ = shard_.count_keys();
  tombstones_ = shard_.count_tombstones();
  auto largest = shard_.largest_collections();
  const std::lock_guard lock(collections_mutex_);
  collections_.swap(largest);
}

}  // namespace starling::runtime
