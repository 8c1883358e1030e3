#include <array>

#include <fmt/format.h>

#include "base/hash.hpp"
#include "redis/call.hpp"
#include "redis/encoding/refusals.hpp"
#include "redis/lua/script.hpp"

/// EVAL, and the commands that a script calls.
namespace starling::redis {

namespace {

/// Redis refuses these in scripts too.
constexpr auto not_from_scripts =
    std::to_array<std::string_view>({"auth", "client", "config", "discard", "eval", "eval_ro", "evalsha", "evalsha_ro",
                                     "exec", "hello", "multi", "quit", "script", "unwatch", "watch"});

constexpr std::size_t quoted_bytes_max = 64;

Bytes wrong_arity_in_script() { return resp::error("ERR", "Wrong number of args calling Redis command from script"); }

/// Serves `redis.call` for one script, and can undo its writes.
class ScriptCalls {
 public:
  explicit ScriptCalls(Execution& execution) : execution_(execution) {}

  Result<Bytes> operator()(Words words, resp::Version version, bool may_write) {
    words.at(0) = lowercase(words.at(0));
    const KeyCommand* command = find_key_command(words[0]);
    const bool on_key = command != nullptr && !command->is_script();
    auto reply = on_key ? run_on_key(*command, words, version, may_write) : run_without_key(words);
    execution_.work.charge(reply && reply->starts_with('-') ? 200 : 20);
    if (execution_.work.exhausted()) return fail(ErrorCode::unsupported, "the script has no steps left");
    if (reply && reply->size() > unit_reply_bytes_max)
      return fail(ErrorCode::unsupported,
                  fmt::format("a reply to the script would exceed {} bytes: ask for less", unit_reply_bytes_max));
    return reply;
  }

  bool called_unsupported() const { return called_unsupported_; }

  void undo() {
    if (before_) execution_.entry = *std::move(before_);
  }

 private:
  Result<Bytes> run_on_key(const KeyCommand& command, const Words& words, resp::Version version, bool may_write) {
    if (!command.fits_arity(words.size())) return wrong_arity_in_script();
    if (command.writes && !may_write)
      return resp::error("ERR", "Write commands are not allowed from read-only scripts.");
    const auto keys = key_positions(command, words);
    if (!keys) return resp::error(keys.error());
    for (const std::size_t at : *keys) {
      if (execution_.input.key == BytesView(words[at])) continue;
      if (!execution_.output.undeclared_key) execution_.output.undeclared_key = words[at];
      return fail(ErrorCode::unsupported, fmt::format("the script used the undeclared key '{}', and had no effect. {}",
                                                      words[at].substr(0, quoted_bytes_max), refusal::second_key));
    }
    if (command.writes && !execution_.input.may_write) return write_denied();
    if (command.writes && !before_) before_ = execution_.entry.snapshot();
    views_.assign(words.begin(), words.end());
    return run_command(command, {execution_, views_, version});
  }

  Bytes run_without_key(const Words& words) {
    const Bytes& name = words[0];
    if (name == "ping" && words.size() == 1) return "+PONG\r\n";
    if ((name == "ping" || name == "echo") && words.size() == 2) return resp::bulk(words[1]);
    if (name == "time" && words.size() == 1) {
      execution_.output.needs_time = true;
      if (time_us_ == 0)
        time_us_ = execution_.budget.next_time_us(execution_.input.time.earliest, execution_.input.script_time_us);
      execution_.output.script_time_us = time_us_;
      return resp::array(2) + resp::bulk(std::to_string(time_us_ / 1'000'000)) +
             resp::bulk(std::to_string(time_us_ % 1'000'000));
    }
    if (name == "ping") return resp::error(resp::wrong_arity(name).error());
    if (name == "echo" || name == "time") return wrong_arity_in_script();
    if (std::ranges::count(not_from_scripts, name) > 0)
      return resp::error("ERR", "This Redis command is not allowed from script");
    called_unsupported_ = true;
    return resp::error("ERR", fmt::format("Unknown Redis command called from script: '{}' in a script is {}",
                                          name.substr(0, quoted_bytes_max), refusal::command));
  }

  Execution& execution_;
  std::optional<Entry> before_;
  Items views_;
  bool called_unsupported_{};
  std::uint64_t time_us_{};  ///< constant during the script; 0 until it asks
};

std::unexpected<Error> steps_exceeded(std::uint64_t allowance) {
  if (allowance < ScriptBudget::steps_max)
    return fail(ErrorCode::overloaded, fmt::format("{}, and this one had no effect: try again", refusal::busy));
  return fail(ErrorCode::unsupported,
              fmt::format("the script exceeded the limit of {} steps (instructions and the work of its commands), and "
                          "had no effect: {}",
                          ScriptBudget::steps_max, refusal::script_limit));
}

/// Returns the message of an encoded error reply, without its code.
std::string message_of(BytesView reply) {
  const BytesView line = reply.substr(1, reply.find('\r') - 1);
  return std::string(line.starts_with("ERR ") ? line.substr(4) : line);
}

Result<Bytes> eval(Call& call) {
  const auto keys = counted_keys(call.words);
  if (!keys) return std::unexpected(keys.error());
  Execution& execution = call.execution;
  const Words operands(call.words.begin() + 3, call.words.end());
  const Script script{.source = call.words[1],
                      .keys = Operands(operands).first(*keys),
                      .arguments = Operands(operands).subspan(*keys),
                      .version = call.version,
                      .seed = execution.random.next(),
                      .may_write = call.name() == "eval"};

  // While the script runs, the workspace counts its steps. If the unit has fewer left, it is the unit that fails.
  const auto grant = execution.budget.grant(hash64(script.source), execution.entry.value_bytes());
  const std::int64_t granted = std::min<std::int64_t>(grant.steps, call.work.steps_left);
  const std::int64_t unit_steps = std::exchange(call.work.steps_left, granted);
  ScriptCalls calls(execution);
  Result<Bytes> reply = run_script(script, std::ref(calls), call.work.steps_left);
  const bool exhausted = call.work.exhausted();
  if (exhausted) reply = steps_exceeded(grant.steps);
  // Work that is charged ahead and then refused can overdraw by any amount.
  const auto used = std::min<std::int64_t>(granted - call.work.steps_left, granted + ScriptBudget::steps_max / 2);
  execution.budget.spend(grant, std::max<std::int64_t>(used, 0), exhausted);
  call.work.steps_left = unit_steps - used;

  // A script that Redis would have finished must not be left half done.
  if (!reply)
    reply.error().message.append(".").append(refusal::script_label).append(script_name(script.source));
  else if (calls.called_unsupported() && reply->starts_with('-'))
    reply = fail(ErrorCode::unsupported, message_of(*reply));
  if (!reply) calls.undo();
  return reply;
}

}  // namespace

std::span<const KeyCommand> script_commands() {
  static constexpr auto rows = std::to_array<KeyCommand>({
      {"eval", -3, true, eval, 0, 0, 0},
      {"eval_ro", -3, false, eval, 0, 0, 0},
  });
  return rows;
}

}  // namespace starling::redis
