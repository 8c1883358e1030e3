#include "gateway/redis/job.hpp"

#include <utility>

#include <fmt/format.h>

#include "base/error_table.hpp"

namespace starling::gateway::redis {

namespace {

constexpr std::size_t concurrent_requests_max = 32;

}  // namespace

std::optional<Bytes> Job::run() {
  do {
    for (auto& [tag, outcome] : std::exchange(results_, {})) {
      const Request request = std::move(*requests_.find(tag));
      requests_.erase(tag);
      complete(request, std::move(outcome));
    }
    if (!failure_) advance();
  } while (has_results());
  if (!idle()) return std::nullopt;
  Bytes encoded = failure_ ? Bytes() : reply();
  return failure_ ? error_reply(*failure_) : std::move(encoded);
}

void Job::submit(const ring::Key& key, wire::AtomicOperation operation, bool writes, Then<Outcome&&> then) {
  const Method& get = protocol::method("atomic.get");
  const Method& put = protocol::method("atomic.put");
  const bool changes = operation.kind != wire::AtomicOperation::Kind::get;
  possible_writes_ += changes;
  connection_.channel.submit({writes || changes ? &put : &get, {}, op::Atomic{key, std::move(operation)}},
                             requests_.insert({std::move(then), changes}));
}

void Job::submit(op::Scan scan, Then<Outcome&&> then) {
  connection_.channel.submit({&protocol::method("atomic.scan"), {.keys_only = true}, std::move(scan)},
                             requests_.insert({std::move(then)}));
}

bool Job::may_submit() const {
  return !failure_ && (idle() || (requests_.size() < concurrent_requests_max && connection_.channel.has_capacity()));
}

void Job::complete(const Request& request, Outcome&& outcome) {
  if (auto* failure = std::get_if<port::Failure>(&outcome)) {
    if (request.writes && !meaning_of(failure->error.code).may_have_happened) --possible_writes_;
    return fail_with(std::move(failure->error));
  }
  if (request.writes && !std::get<port::AtomicReply>(outcome).applied) --possible_writes_;
  if (!failure_) request.then(std::move(outcome));
}

bool Job::hold(std::size_t bytes) {
  Channel& channel = connection_.channel;
  held_ += bytes;
  channel.account();
  if (const std::size_t limit = channel.limits().output_bytes_max; held_ > limit)
    fail_with({ErrorCode::invalid,
               fmt::format("the command and its reply exceed {} MiB: name fewer keys, or use SCAN", limit >> 20)});
  if (auto admitted = channel.admit(0); !admitted) fail_with(admitted.error());
  return !failure_;
}

void Job::fail_with(Error error) {
  if (!failure_) failure_ = std::move(error);
}

Bytes Job::error_reply(const Error& error) const {
  if (possible_writes_ == 0) return resp::error(error);
  return resp::error({ErrorCode::in_doubt, "the command may have changed any of its keys: " + error.message});
}

}  // namespace starling::gateway::redis
