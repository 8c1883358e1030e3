#include "gateway/redis/transaction.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "base/byte_stream.hpp"
#include "redis/encoding/refusals.hpp"
#include "redis/program.hpp"

namespace starling::gateway::redis {

namespace {

constexpr auto releasing_commands =
    std::to_array<std::string_view>({"del", "unlink", "getdel", "delifeq", "eval", "eval_ro"});

bool releases(const KeyCommand& command) { return std::ranges::count(releasing_commands, command.name) > 0; }

std::size_t charged_bytes(const Words& words) {
  std::size_t bytes = 0;
  for (const Bytes& word : words) bytes += sizeof(Transaction::Part) + word.size();
  return bytes;
}

}  // namespace

Transaction::Transaction(Connection& connection, Invocation&& invocation)
    : connection_(connection), only_command_(invocation.command) {
  if (!plan_simple(invocation)) add_step(std::move(invocation));
}

Transaction::Transaction(Connection& connection, std::vector<Invocation> invocations)
    : connection_(connection), may_release_(true) {
  steps_.reserve(invocations.size());
  for (Invocation& invocation : invocations)
    if (!is_over_budget()) add_step(std::move(invocation));
}

void Transaction::add_step(Invocation&& invocation) {
  Step& step = steps_.emplace_back(std::move(invocation));
  auto& [command, words, reply] = step.invocation;
  bytes_ += charged_bytes(words);
  if (command->key == nullptr || !reply.empty()) return;
  if (const auto planned = plan(step); !planned) reply = resp::error(planned.error());
  may_release_ |= releases(*command->key);
  bytes_ += reply.size();
  words = {};
}

bool Transaction::plan_simple(const Invocation& invocation) {
  const Words& words = invocation.words;
  if (invocation.command->kind != Command::Kind::key || words.size() > usual_words_max) return false;
  const KeyCommand& command = *invocation.command->key;
  if (command.first_key != 1 || command.key_step != 1 || (command.last_key != 1 && words.size() > 2)) return false;
  auto key = connection_.key(words[1]);
  if (!key) return false;
  std::array<BytesView, usual_words_max> views;
  std::ranges::copy(words, views.begin());
  add(*std::move(key), std::span(views).first(words.size()), command.writes);
  bytes_ = charged_bytes(words);
  may_release_ = command.writes && releases(command);
  return true;
}

void Transaction::watch(const ring::Key& key, std::uint64_t version) {
  add(ring::Key(key), std::array<BytesView, 2>{"exists", key.key()}, false);
  if_version_ = version;
}

Result<> Transaction::plan(Step& step) {
  const KeyCommand& command = *step.invocation.command->key;
  const Words& words = step.invocation.words;
  const auto positions = key_positions(command, words);
  if (!positions) return std::unexpected(positions.error());
  if (std::ranges::any_of(*positions, [&](std::size_t at) { return words[at] != words[positions->front()]; }))
    return plan_spread(step, *positions);
  std::vector<BytesView> views(words.begin(), words.end());
  views[0] = command.name;
  const auto name = positions->empty() ? run_without_key(step.invocation, views) : words[positions->front()];
  if (!name) return {};
  auto key = connection_.key(*name);
  if (!key) return std::unexpected(std::move(key.error()));
  step.places.push_back(add(*std::move(key), views, command.writes));
  return {};
}

/// Checks all keys first, so that a refused command has no effect.
Result<> Transaction::plan_spread(Step& step, const std::vector<std::size_t>& positions) {
  const KeyCommand& command = *step.invocation.command->key;
  const Words& words = step.invocation.words;
  if (command.spread == KeyCommand::Spread::refused)
    return fail(ErrorCode::unsupported,
                fmt::format("'{}' names different keys, and was not run. {}", words[0], refusal::second_key));
  std::vector<ring::Key> keys;
  for (const std::size_t at : positions) {
    auto key = connection_.key(words[at]);
    if (!key) return std::unexpected(std::move(key.error()));
    keys.push_back(*std::move(key));
  }
  for (std::size_t index = 0; index < keys.size(); ++index) {
    const Operands own = Operands(words).subspan(positions[index], command.key_step);
    std::vector<BytesView> views{command.name};
    views.insert(views.end(), own.begin(), own.end());
    step.places.push_back(add(std::move(keys[index]), views, command.writes));
  }
  return {};
}

std::optional<Bytes> Transaction::run_without_key(Invocation& invocation, std::span<const BytesView> words) {
  Server& server = connection_.server;
  const WallTime now = server.gateway.wall_time();
  Bytes unit;
  append_command(unit, words);
  server.budget.refill(server.gateway.now());
  const auto output =
      run_program(encode_program(connection_.version, std::array<BytesView, 1>{unit}),
                  {.time = {now, now}, .seed = server.gateway.random(), .may_write = true}, server.budget);
  if (output) script_steps_ += output->steps;
  if (output && output->undeclared_key) return output->undeclared_key;
  const auto fits =
      output ? connection_.channel.admit(bytes_ + output->replies.size()) : std::unexpected(output.error());
  invocation.reply = fits ? Bytes(decode_items(output->replies).value().at(0)) : resp::error(fits.error());
  if (!fits || output->refused) refusal_ = invocation.reply;
  return std::nullopt;
}

Transaction::Place Transaction::add(ring::Key&& key, std::span<const BytesView> words, bool writes) {
  const bool is_first = parts_.empty() || parts_.front().key == key;
  const std::size_t index = is_first ? 0 : later_parts_.try_emplace(key, parts_.size()).first->second;
  if (index == parts_.size()) parts_.emplace_back(std::move(key));
  Part& part = parts_[index];
  append_command(part.unit, words);
  part.writes |= writes;
  writes_ |= writes;
  return {index, part.commands++};
}

void Transaction::append_reply(Bytes& out) const {
  if (is_exec() || !steps_.empty()) {
    out = std::move(out) + reply_of_steps();
    return;
  }
  const BytesView reply = ByteReader(parts_.front().replies).sized_bytes();
  if (reply.starts_with('-')) connection_.server.inspect_reply(name(), reply);
  out += reply;
}

Bytes Transaction::reply_of_steps() const {
  if (if_version_ && parts_.front().replies.empty()) return resp::null_array(connection_.version);
  std::vector<Items> by_part;
  for (const Part& part : parts_) by_part.push_back(decode_items(part.replies).value());
  Bytes out = is_exec() ? resp::array(steps_.size()) : Bytes();
  Bytes last_error;
  for (const Step& step : steps_) {
    if (out.size() > connection_.channel.limits().output_bytes_max)
      return failure_reply(reply_too_long(connection_), writes_);
    Bytes reply = reply_of(step, by_part);
    // A refusal is the reply to all commands on its key. It is reported once.
    if (reply.starts_with('-') && reply != std::exchange(last_error, reply))
      connection_.server.inspect_reply(step.invocation.command->name, reply);
    if (!is_exec()) return reply;
    out += reply;
  }
  return out;
}

Bytes Transaction::failure_reply(const Error& error, bool may_have_written) const {
  const Bytes reply = redis::failure_reply(error, may_have_written);
  connection_.server.inspect_reply(name(), reply);
  return resp::errors(reply, is_exec() ? steps_.size() : 0);
}

Bytes Transaction::reply_of(const Step& step, std::span<const Items> by_part) const {
  const Command& command = *step.invocation.command;
  if (command.key == nullptr) return answer_locally(connection_, step.invocation);
  if (!step.invocation.reply.empty()) return step.invocation.reply;
  if (command.kind == Command::Kind::watch) return resp::ok;
  const auto take = [&](Place place) { return Bytes(by_part[place.part].at(place.command)); };
  if (step.places.size() == 1) return take(step.places.front());
  std::vector<Bytes> replies;
  std::ranges::transform(step.places, std::back_inserter(replies), take);
  return combine_replies(*command.key, replies, connection_.version);
}

}  // namespace starling::gateway::redis
