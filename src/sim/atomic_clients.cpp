#include "sim/atomic_clients.hpp"

#include <algorithm>
#include <array>

#include "base/ensure.hpp"

namespace starling::sim {

namespace {

AtomicAnswer answer_to(const AtomicOp& op, const port::AtomicReply& reply) {
  AtomicAnswer answer{.applied = reply.applied, .found = reply.found(), .version = reply.version};
  if (reply.found() && !(reply.applied && op.kind == AtomicOp::Kind::put)) answer.value = reply.value;
  if (!reply.applied) answer.expires = reply.ttl_ms != 0;
  return answer;
}

void record_outcome(AtomicOp& op, const gateway::Outcome& outcome) {
  Attempt& attempt = op.attempts.back();
  if (const auto* failure = std::get_if<port::Failure>(&outcome)) {
    attempt.error = failure->error.code;
    attempt.words = failure->error.message;
    attempt.outcome = attempt.error == ErrorCode::in_doubt ? Outcome::in_doubt : Outcome::refused;
    return;
  }
  attempt.outcome = Outcome::done;
  op.answer = answer_to(op, std::get<port::AtomicReply>(outcome));
}

}  // namespace

OpId AtomicClients::record(AtomicOp op) {
  history_.push_back(std::move(op));
  return history_.size() - 1;
}

gateway::Operation AtomicClients::request_of(OpId id) const {
  using enum wire::AtomicOperation::Kind;
  constexpr std::array methods{std::pair{"atomic.get", get}, std::pair{"atomic.put", put},
                               std::pair{"atomic.delete", remove}, std::pair{"atomic.add", add}};
  const AtomicOp& op = history_[id];
  const auto [method, kind] = methods.at(static_cast<std::size_t>(op.kind));
  wire::AtomicOperation operation{.kind = kind, .value = op.value, .addend = op.addend, .if_version = op.if_version};
  if (op.ttl) operation.ttl_ms = *op.ttl / 1ms;
  operation.keep_ttl = op.keep_ttl;
  operation.request_id = op.has_request_id ? id + 1 : 0;
  if (op.has_request_id && std::ranges::count(op.attempts, Outcome::in_doubt, &Attempt::outcome) > 0)
    operation.retry_age_ms = (world_.now() - op.began()) / 1ms;
  return {&gateway::method_named(method), {}, gateway::op::Atomic{key_numbered(op.key), std::move(operation)}};
}

void AtomicClients::attempt(OpId id, HostIndex host, Duration hang_up, std::function<void()> then) {
  const std::size_t number = history_[id].attempts.size();
  history_[id].attempts.push_back({.host = host, .began = world_.now()});
  const bool listens = world_.host(host).up();
  const auto finish = [=, this, then = std::move(then)](const std::optional<Results>& results) {
    Attempt& attempt = history_[id].attempts[number];
    if (attempt.outcome != Outcome::pending) return;
    attempt.ended = world_.now();
    if (results) {
      record_outcome(history_[id], results->outcome);
    } else {
      attempt.outcome = listens ? Outcome::in_doubt : Outcome::refused;
      attempt.words = listens ? "no answer" : "connection refused";
    }
    if (then) then();
  };
  if (listens) call(world_.host(host), request_of(id), finish);
  world_.agenda().after(listens ? hang_up : 100us, [finish] { finish(std::nullopt); });
}

void AtomicClients::list(HostIndex host, bool keys_only, std::function<void(std::optional<Listing>)> then) {
  const gateway::op::Scan scan{.limit = 5, .all_pages = true, .atomic = true};
  call(world_.host(host), {&gateway::method_named("atomic.scan"), {.keys_only = keys_only}, scan},
       [keys_only, then = std::move(then)](const std::optional<Results>& results) {
         if (!results || !std::holds_alternative<gateway::Done>(results->outcome)) return then(std::nullopt);
         Listing listing;
         for (const auto& [index, page] : results->parts) {
           if (std::holds_alternative<port::Failure>(page)) return then(std::nullopt);
           for (const auto& item : std::get<port::ScanReply>(page).items) {
             const auto key = History::key_of(item.key);
             ensure(key && !listing.contains(*key) && item.values.size() == (keys_only ? 0 : 1),
                    "a listing has each atomic key once");
             listing[*key] = {.found = true, .version = item.version};
             if (!keys_only) listing[*key].value = item.values[0];
           }
         }
         then(std::move(listing));
       });
}

}  // namespace starling::sim
