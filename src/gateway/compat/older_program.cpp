#include "gateway/compat/older_program.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "gateway/operation/names.hpp"
#include "redis/commands.hpp"
#include "redis/effect.hpp"
#include "redis/encoding/collection.hpp"
#include "redis/encoding/refusals.hpp"

namespace starling::gateway {

namespace {

using AtomicKind = wire::AtomicOperation::Kind;

constexpr int conflicts_max = 1000;
constexpr Duration conflicts_time_max = 3s;

/// Returns the write of a lone command that is right for any version, so that it queues on a busy key; or `write`.
wire::AtomicOperation without_condition(const redis::Words& words, wire::AtomicOperation write) {
  const auto is = [&](std::initializer_list<BytesView> names) { return std::ranges::count(names, words[0]) > 0; };
  if (is({"incr", "incrby", "decr", "decrby"})) {
    const std::int64_t amount = words.size() > 2 ? redis::to_integer(words[2]).value() : 1;
    return {.kind = AtomicKind::add, .addend = words[0].starts_with('d') ? -amount : amount};
  }
  if (is({"expire", "pexpire"}) && words.size() == 3 && write.ttl_ms > 0U)
    return {.kind = AtomicKind::touch, .ttl_ms = write.ttl_ms};
  const bool has_only_ttl = words.size() == 5 && redis::lowercase(words[3]) != "ifeq" && redis::to_integer(words[4]);
  if (is({"del", "unlink", "mset", "setex", "psetex"}) || (is({"set"}) && (words.size() == 3 || has_only_ttl)))
    write.if_version.reset();
  return write;
}

class LocalProgram final : public Task::State {
 public:
  LocalProgram(Task& task, op::Atomic atomic)
      : task_(task),
        key_(std::move(atomic.key)),
        program_(std::move(atomic.operation)),
        commands_(redis::decode_units(program_.value).value().at(0)),
        deadline_(task.gateway().now() + conflicts_time_max) {}

  void send(wire::AtomicOperation operation) {
    const bool adds = operation.kind == AtomicKind::add;
    task_.send(Purpose::client, port::AtomicRequest{key_, std::move(operation)},
               [this, adds](port::ClientReply&& reply) {
                 auto* state = std::get_if<port::AtomicReply>(&reply);
                 if (state == nullptr) return task_.finish_with(std::move(reply));
                 if (adds && state->applied)
                   replies_ = redis::make_collection(ValueType::list, {":" + state->value + "\r\n"}).value();
                 state->applied ? finish(*state) : run(*state);
               });
  }

 private:
  Result<redis::ProgramOutput> evaluate(const port::AtomicReply& state, std::uint64_t latest_ms) const {
    for (const auto& words : commands_)
      if (redis::find_key_command(words[0])->needs_upgrade)
        return fail(ErrorCode::unsupported, fmt::format("'{}' {}", words[0], redis::refusal::upgrade));
    if (program_.if_version.value_or(state.version) != state.version) return {};
    const auto& buckets = task_.gateway().access.buckets();
    const auto defaults = buckets.find(key_.bucket());
    redis::ScriptBudget unused;
    return redis::run_program(program_.value,
                              {.key = key_.key(),
                               .value = state.found() ? std::optional<BytesView>(state.value) : std::nullopt,
                               .type = state.type,
                               .expires = state.expires,
                               .time = {{state.now_ms}, WallTime{latest_ms}},
                               .default_ttl_ms = defaults == buckets.end() ? 0 : defaults->second.ttl_ms,
                               .may_write = program_.may_write()},
                              unused);
  }

  void run(port::AtomicReply& state) {
    const std::uint64_t latest_ms = state.expires != 0 ? state.expires - state.ttl_ms : state.now_ms;
    auto output = evaluate(state, latest_ms);
    if (!output) return task_.fail(output.error());
    replies_ = std::move(output->replies);
    if (!output->changed || (!output->value && !state.found())) return finish(state);
    ++writes_;
    if (writes_ > conflicts_max || (writes_ > 1 && task_.gateway().now() > deadline_))
      return task_.fail({ErrorCode::overloaded,
                         fmt::format("other clients keep changing key {}: try again", gateway::quoted(key_.key()))});
    wire::AtomicOperation write = redis::take_effect(*output);
    write.if_version = state.version;
    // A deadline that moves with the clock is a time to live, which only the proposer can count from the right time.
    if (const auto later = evaluate(state, latest_ms + 1);
        write.expires != 0 && later && later->expires > write.expires)
      write.ttl_ms = std::exchange(write.expires, 0) - latest_ms;
    const bool is_lone = commands_.size() == 1 && !program_.if_version;
    send(is_lone ? without_condition(commands_[0], std::move(write)) : std::move(write));
  }

  void finish(port::AtomicReply& state) {
    state.value = std::move(replies_);
    task_.finish_with(std::move(state));
  }

  Task& task_;
  ring::Key key_;
  wire::AtomicOperation program_;
  std::vector<redis::Words> commands_;
  Instant deadline_;
  Bytes replies_;
  int writes_{};
};

}  // namespace

void run_program_here(Task& task, op::Atomic atomic) { task.make<LocalProgram>(std::move(atomic)).send({}); }

}  // namespace starling::gateway
