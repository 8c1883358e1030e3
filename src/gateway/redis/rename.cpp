#include "gateway/redis/rename.hpp"

#include <algorithm>
#include <utility>

namespace starling::gateway::redis {

namespace {

constexpr int copies_max = 10;
/// How long the source's other clients wait for the copy, at first. A slow target gets longer each time.
constexpr std::uint64_t hold_ms = 200;

class Copy final : public Job {
 public:
  struct Plan {
    ring::Key source{}, target{};
    bool replaces{};
    bool moves{};
  };

  Copy(Connection& connection, Plan plan) : Job(connection), plan_(std::move(plan)) {}

 private:
  using Kind = wire::AtomicOperation::Kind;

  void advance() override {
    if (!std::exchange(started_, true)) read();
  }

  void read() {
    const bool differ = plan_.source != plan_.target;
    const bool holds = plan_.moves && differ && connection_.server.gateway.access.runs_programs();
    submit(plan_.source, {.queue_ms = holds ? hold_ms << std::min(copies_, 2) : 0},
           [this, differ](port::AtomicReply& source) {
             found_ |= source.found();
             if (source.found() && differ) copy(source);
           });
  }

  void copy(port::AtomicReply& source) {
    if (copies_ == copies_max) return fail_with({ErrorCode::overloaded, "other clients keep changing the source"});
    wire::AtomicOperation put{.kind = Kind::put,
                              .value = std::move(source.value),
                              .ttl_ms = 0,
                              .expires = source.expires,
                              .type = source.type};
    if (!plan_.replaces && copies_ == 0) put.if_version = 0;
    submit(plan_.target, std::move(put), [this, version = source.version](port::AtomicReply& target) {
      copies_ += target.applied;
      if (plan_.moves) remove(target.applied ? version : 0);  // version 0 only ends the hold
    });
  }

  void remove(std::uint64_t version) {
    submit(plan_.source, {.kind = Kind::remove, .if_version = version}, [this](port::AtomicReply& source) {
      if (!source.applied && source.found() && copies_ > 0) read();
    });
  }

  Bytes reply() override {
    if (plan_.moves && !found_) return resp::error("ERR", "no such key");
    return plan_.moves && plan_.replaces ? resp::ok : resp::integer(copies_ > 0);
  }

  Plan plan_;
  bool started_{};
  bool found_{};
  int copies_{};
};

Result<std::unique_ptr<Job>> start_copy(Connection& from, const Connection& to, const Words& words, bool replaces) {
  const auto source = from.key(words[1]);
  const auto target = to.key(words[2]);
  if (!source || !target) return std::unexpected((source ? target : source).error());
  const bool moves = words[0] != "copy";
  if (!moves && *source == *target) return fail(ErrorCode::invalid, "source and destination objects are the same");
  return std::make_unique<Copy>(from, Copy::Plan{*source, *target, replaces, moves});
}

}  // namespace

Result<std::unique_ptr<Job>> rename_key(Connection& connection, const Words& words) {
  return start_copy(connection, connection, words, words[0] == "rename");
}

Result<std::unique_ptr<Job>> copy_key(Connection& connection, const Words& words) {
  Connection target = connection;
  bool replaces = false;
  for (std::size_t at = 3; at < words.size(); ++at) {
    const Bytes option = lowercase(words[at]);
    if (option == "replace")
      replaces = true;
    else if (option != "db" || ++at == words.size())
      return resp::syntax_error();
    else if (auto selected = connection_commands::select(target, {"select", words[at]}); !selected)
      return std::unexpected(selected.error());
  }
  return start_copy(connection, target, words, replaces);
}

}  // namespace starling::gateway::redis
