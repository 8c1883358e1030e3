#include <algorithm>
#include <iterator>
#include <utility>

#include "base/ensure.hpp"
#include "causal/codec.hpp"
#include "storage/shard.hpp"

/// On a full disk a shard still runs reads, and commands that free space or need almost none.
namespace starling::storage {

namespace {

/// Selects the commands that may use the reserve. A failed attempt must leave them intact for the retry.
struct MayUseReserve {
  const causal::Baselines& baselines;

  bool operator()(const Put& put) const {
    return put.may_use_reserve || put.sibling.tombstone || ring::precedes_delete(put.key);
  }
  bool operator()(const Merge& merge) const {
    const auto object = causal::decode_filled_object(merge.object, &baselines);
    return object && (merge.may_use_reserve || !object->live() || ring::precedes_delete(merge.key));
  }
  bool operator()(const MergeLinked&) const { return true; }  // only its deletes
  bool operator()(const DeleteAbsent&) const { return true; }
  bool operator()(const SettleHints&) const { return true; }
  bool operator()(const MoveHints&) const { return true; }
  bool operator()(const DoubtActors&) const { return true; }
  bool operator()(const SaveRecord&) const { return true; }
  bool operator()(const RemoveExpired&) const { return true; }
  bool operator()(const Reap&) const { return true; }
  bool operator()(const MarkVerified&) const { return true; }
  bool operator()(const Recover&) const { return true; }
  bool operator()(const DropPartition&) const { return true; }
  bool operator()(const auto&) const { return false; }
};

bool may_add_row(const Command& command) {
  return std::holds_alternative<Put>(command) || std::holds_alternative<Merge>(command) ||
         std::holds_alternative<MergeLinked>(command);
}

}  // namespace

std::vector<Result<Answer>> Shard::answer_failed(const Error& failure, std::span<Command> commands,
                                                 std::span<Attempt> attempts) {
  // The batch was one transaction, so none of its answers stands. Each command fails unless it runs again.
  std::vector<Result<Answer>> answers(commands.size(), std::unexpected(failure));
  for (std::size_t i = 0; i < attempts.size(); ++i) {
    // A retry must not overtake a parked command either.
    if (!attempts[i].parked && order_.blocks(attempts[i].number, commands[i])) park(commands[i], attempts[i]);
    if (attempts[i].parked) answers[i] = Done{};
  }
  if (!poison_ && failure.code == ErrorCode::disk_full) retry_on_reserve(commands, answers);
  for (std::size_t i = 0; i < commands.size(); ++i) {
    if (is_read(commands[i]) && !answers[i])
      answers[i] = read(commands[i]);
    else if (poison_ && !answers[i])
      answers[i] = std::unexpected(*poison_);
  }
  return answers;
}

/// Retries the eligible commands as one transaction, or singly if that does not fit. Keeps no hints: for small keys
/// they would take more space than the deletes free, and anti-entropy covers them.
void Shard::retry_on_reserve(std::span<Command> commands, std::span<Result<Answer>> answers) {
  ensure(!poison_, "a shard whose storage has failed writes nothing more");
  std::vector<Command> chosen;
  std::vector<std::size_t> places;
  // Even a delete takes space at first. The rest of a low reserve is for the work that gives space back.
  const bool is_low = engine_->is_reserve_low();
  for (std::size_t i = 0; i < commands.size(); ++i) {
    const bool may_use_reserve = std::visit(MayUseReserve{baselines_}, commands[i]);
    if (answers[i] || !may_use_reserve || (is_low && may_add_row(commands[i]))) continue;
    chosen.push_back(std::move(commands[i]));
    places.push_back(i);
  }
  const auto run_on_reserve = [&](std::size_t first, std::size_t count) {
    std::vector<Result<Answer>> done;
    auto went = transact(std::span(chosen).subspan(first, count), done);
    if (went) went = engine_->commit();
    if (!went) return undo(went.error());
    // As in any batch, a command is acknowledged only after its commit.
    ensure(done.size() == count, "a transaction answers each of its commands");
    for (std::size_t i = 0; i < count; ++i) answers[places[first + i]] = std::move(done[i]);
  };
  if (chosen.empty() || !begin_on_reserve()) return;
  const std::uint64_t hints_max = std::exchange(hints_max_, 0);
  is_on_reserve_ = true;
  run_on_reserve(0, chosen.size());
  const bool done = answers[places.front()].has_value() || answers[places.front()].error().code != ErrorCode::disk_full;
  for (std::size_t i = 0; !done && chosen.size() > 1 && i < chosen.size() && begin_on_reserve(); ++i)
    run_on_reserve(i, 1);
  hints_max_ = hints_max;
  is_on_reserve_ = false;
}

bool Shard::begin_on_reserve() {
  if (poison_) return false;
  const auto begun = engine_->begin_on_reserve();
  if (!begun && begun.error().code != ErrorCode::disk_full) poison(begun.error());
  return begun.has_value();
}

Shard::Outcome<Answer> Shard::execute(const LookForRoom&) {
  auto found = engine_->look_for_room();
  if (found) return Done{};
  if (found.error().code == ErrorCode::disk_full) return Result<Answer>(std::unexpected(std::move(found.error())));
  return std::unexpected(std::move(found.error()));
}

}  // namespace starling::storage
