#include "runtime/shard_lane.hpp"

#include <algorithm>

#include "base/ensure.hpp"
#include "storage/access.hpp"

namespace starling::runtime {

ShardLane::ShardLane(storage::Engine& engine, storage::Shard& shard, storage::Sending sending)
    : engine_(engine), shard_(shard), sending_(sending) {
  engine_.wait_by([this](const std::function<Result<>()>& wait) { return wait_outside(wait); });
}

ShardLane::~ShardLane() { engine_.wait_by({}); }

std::vector<Result<storage::Answer>> ShardLane::run(std::span<storage::Command> commands, const Unsynced& unsynced) {
  const std::lock_guard inside(inside_);
  is_at_work_ = true;
  running_ = commands;
  auto answers = shard_.write(commands);
  if (unsynced && sending_ == storage::Sending::before_sync) unsynced(storage::unsynced_puts(commands, answers));
  shard_.sync(answers);
  running_ = {};
  is_at_work_ = false;
  return answers;
}

bool ShardLane::may_read(const storage::Command& command) const {
  const auto access = storage::access_of(command);
  ensure(access.has_value(), "the loop reads single keys");
  return std::ranges::find(unsynced_, access->partition) == unsynced_.end();
}

/// Stays inside where a command may have changed more than one partition.
Result<> ShardLane::wait_outside(const std::function<Result<>()>& wait) {
  for (const storage::Command& command : running_)
    if (const auto access = storage::access_of(command)) unsynced_.push_back(access->partition);
  const bool may_leave = is_at_work_ && unsynced_.size() == running_.size();
  if (may_leave && before_waiting) before_waiting();
  if (may_leave) inside_.unlock();
  auto done = wait();
  if (may_leave) inside_.lock();
  unsynced_.clear();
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

}  // namespace starling::runtime
