#include "gateway/redis/job.hpp"

#include <utility>

#include <fmt/format.h>

#include "base/error_table.hpp"
#include "gateway/handlers/buckets.hpp"

namespace starling::gateway::redis {

namespace {

constexpr std::size_t concurrent_requests_max = 32;

}  // namespace

std::optional<Bytes> Job::run() {
  do {
    connection_.channel.steps_done = steps_done_ += results_.size();
    for (auto& [tag, outcome] : std::exchange(results_, {})) {
      const Request request = std::move(*requests_.find(tag));
      requests_.erase(tag);
      complete(request, std::move(outcome));
    }
    if (!failure_) advance();
  } while (has_results());
  connection_.channel.steps_done = 0;
  if (!idle()) return std::nullopt;
  Bytes encoded = failure_ ? Bytes() : reply();
  return failure_ ? error_reply(*failure_) : std::move(encoded);
}

void Job::submit(const ring::Key& key, wire::AtomicOperation operation, const Then<port::AtomicReply&>& then) {
  const bool writes = operation.may_write();
  possible_writes_ += writes;
  const auto on_result = [then](Outcome&& outcome) { then(std::get<port::AtomicReply>(outcome)); };
  connection_.channel.submit(
      {method_ != nullptr ? method_ : &method_for(writes), {}, op::Atomic{key, std::move(operation)}},
      requests_.insert({on_result, writes}));
}

void Job::submit(op::Scan scan, const Then<port::ScanReply&>& then) {
  const Method& own = protocol::method("atomic.scan");
  connection_.channel.submit(
      {method_ != nullptr ? method_ : &own, {.keys_only = true}, std::move(scan)},
      requests_.insert({[then](Outcome&& outcome) { then(std::get<port::ScanReply>(outcome)); }}));
}

void Job::measure(const Then<const Sizes&>& then) {
  const auto on_result = [then](Outcome&& outcome) {
    Sizes sizes{};
    for (const wire::BucketSize& size : std::get<port::BucketsReply>(outcome).sizes.value())
      for (int database = 0; database < databases && format::is_redis_bucket(size.name); ++database)
        if (size.name == bucket_of(database)) sizes.at(database) = size;
    for (wire::BucketSize& size : sizes) size.keys -= std::min(size.items, size.keys);
    then(sizes);
  };
  connection_.channel.submit({&protocol::method("bucket.list"), {}, measure_buckets()}, requests_.insert({on_result}));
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
  if (held_ > channel.limits().output_bytes_max) fail_with(reply_too_long(connection_));
  if (auto admitted = channel.admit(0); !admitted) fail_with(admitted.error());
  return !failure_;
}

void Job::fail_with(Error error) {
  if (!failure_) failure_ = std::move(error);
}

Error reply_too_long(const Connection& connection) {
  return {ErrorCode::unsupported, fmt::format("the command and its reply exceed {} MiB: name fewer keys, or use SCAN",
                                              connection.channel.limits().output_bytes_max >> 20)};
}

Bytes failure_reply(const Error& error, bool may_have_written) {
  if (!may_have_written) return resp::error(error);
  return resp::error({ErrorCode::in_doubt, "the command may have changed any of its keys: " + error.message});
}

}  // namespace starling::gateway::redis
