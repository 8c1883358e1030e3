#include "gateway/redis/transaction.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "gateway/arguments.hpp"

namespace starling::gateway::redis {

namespace {

constexpr int conflicts_max = 1000;
constexpr std::uint64_t retry_ms_max = 3000;

}  // namespace

Transaction::Transaction(Connection& connection, std::vector<Invocation> invocations, Watch& watch, bool exec)
    : Job(connection), invocations_(std::move(invocations)), watch_(watch), exec_(exec) {
  std::size_t bytes = 0;
  for (const Invocation& invocation : invocations_) {
    const std::size_t before = steps_.size();
    if (!step_counts_.emplace_back(add_steps(invocation))) steps_.resize(before);
    for (const Bytes& word : invocation.words) bytes += word.size();
  }
  if (exec_ && watch_.key) steps_.push_back({*watch_.key, *key_commands::exists({}, {})});
  group_by_key();
  hold(bytes + steps_.size() * sizeof(Step));
}

Result<std::size_t> Transaction::add_steps(const Invocation& invocation) {
  const Command& command = *invocation.command;
  if (command.prepare == nullptr) return 0;
  const Operands words = Operands(invocation.words).subspan(1);
  const std::size_t stride = command.key_step > 0 ? command.key_step : words.size();
  if (words.size() % stride != 0) return resp::wrong_arity(command.name);
  for (std::size_t at = 0; at < words.size(); at += stride) {
    auto edit = command.prepare(command.name, words.subspan(at + 1, stride - 1));
    if (!edit) return std::unexpected(std::move(edit.error()));
    auto key = ring::Key::make_atomic(bucket_of(connection_.database), words[at]);
    if (!key) return std::unexpected(std::move(key.error()));
    steps_.push_back({*std::move(key), *std::move(edit), command.kind == Command::Kind::write});
  }
  return words.size() / stride;
}

void Transaction::group_by_key() {
  for (Step& step : steps_) by_key_.push_back(&step);
  std::ranges::sort(by_key_, [](const Step* a, const Step* b) { return std::tie(a->key, a) < std::tie(b->key, b); });
  for (auto first = by_key_.begin(); first != by_key_.end();) {
    const auto last = std::find_if(first, by_key_.end(), [&](const Step* step) { return step->key != (*first)->key; });
    updates_.push_back({{first, last}});
    first = last;
  }
}

void Transaction::advance() {
  while (started_ < updates_.size() && may_submit()) {
    Update& update = updates_[started_++];
    Step& first = *update.steps.front();
    first.reply = std::move(first.edit.shortcut_reply);
    send(update, update.steps.size() == 1 ? std::move(first.edit.shortcut) : wire::AtomicOperation());
  }
}

void Transaction::send(Update& update, wire::AtomicOperation operation) {
  const bool adds = operation.kind == wire::AtomicOperation::Kind::add;
  const bool writes = std::ranges::any_of(update.steps, &Step::writes);
  submit(update.steps.front()->key, std::move(operation), writes, [this, &update, adds](Outcome&& outcome) {
    auto& state = std::get<port::AtomicReply>(outcome);
    if (adds && state.applied) update.steps.front()->reply = fmt::format(":{}\r\n", state.value);
    on_state(update, std::move(state));
  });
}

void Transaction::on_state(Update& update, wire::AtomicResult&& state) {
  if (watch_.key == update.steps.front()->key) {
    if (!watch_.version) watch_.version = state.version;
    watch_.changed |= state.applied || watch_.version != state.version;
    aborted_ = exec_ && watch_.changed && !state.applied;
  }
  if (!state.applied && !aborted_) apply_edits(update, Entry(std::move(state)));
}

void Transaction::apply_edits(Update& update, Entry entry) {
  release(std::exchange(update.reply_bytes, 0));
  for (Step* step : update.steps) {
    step->reply = step->edit.apply(entry);
    if (!step->reply) continue;
    update.reply_bytes += step->reply->size();
    if (!hold(step->reply->size())) return;
  }
  auto write = entry.take_write();
  if (!write) return;
  const std::uint64_t now_ms = connection_.channel.gateway().wall_time().unix_ms;
  if (update.attempts++ == 0) update.begun_ms = now_ms;
  if (update.attempts <= conflicts_max && now_ms - update.begun_ms < retry_ms_max)
    return send(update, *std::move(write));
  fail_with({ErrorCode::overloaded, fmt::format("other clients keep changing key {}: try again",
                                                gateway::quoted(update.steps.front()->key.key()))});
}

Bytes Transaction::reply() {
  if (aborted_) return resp::null_array(connection_.version);
  Bytes out = exec_ ? resp::array(invocations_.size()) : Bytes();
  std::span<Step> steps = steps_;
  for (std::size_t index = 0; index < invocations_.size(); ++index) {
    const Invocation& invocation = invocations_[index];
    if (const Result<std::size_t>& count = step_counts_[index]; !count) {
      out += resp::error(count.error());
    } else if (*count > 0) {
      combine(*invocation.command, steps.first(*count), out);
      steps = steps.subspan(*count);
    } else {
      const Bytes answer = answer_locally(connection_, invocation);
      if (!hold(answer.size())) break;
      out += answer;
    }
  }
  return out;
}

void Transaction::combine(const Command& command, std::span<Step> steps, Bytes& out) const {
  switch (command.combine) {
    case Command::Combine::ok: out += resp::ok; break;
    case Command::Combine::count:
      out += resp::integer(std::ranges::count(steps, Reply(resp::integer(1)), &Step::reply));
      break;
    case Command::Combine::array: out += resp::array(steps.size()); [[fallthrough]];
    case Command::Combine::single:
      for (Step& step : steps) out += std::move(step.reply).value_or(resp::null(connection_.version));
  }
}

}  // namespace starling::gateway::redis
