#include "gateway/channel.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "base/ensure.hpp"
#include "gateway/execute.hpp"
#include "port/every_bucket.hpp"

namespace starling::gateway {

namespace {

/// More concurrent downloads would not make a connection faster.
constexpr std::size_t downloads_max = 2;

std::size_t payload_of(const std::vector<Bytes>& values) {
  std::size_t size = 0;
  for (const Bytes& value : values) size += value.size();
  return size;
}

std::size_t payload_of(const port::ClientReply& reply) {
  if (const auto* get = std::get_if<port::GetReply>(&reply)) return payload_of(get->values);
  std::size_t size = 0;
  if (const auto* scan = std::get_if<port::ScanReply>(&reply))
    for (const auto& item : scan->items) size += payload_of(item.values);
  if (const auto* backup = std::get_if<port::BackupReply>(&reply))
    for (const auto& item : backup->items) size += payload_of(item.states);
  return size;
}

std::size_t payload_of(const Action& action) {
  if (const auto* put = std::get_if<op::Put>(&action)) return put->value.size();
  if (const auto* piece = std::get_if<op::UploadWrite>(&action)) return piece->value.size();
  if (const auto* direct = std::get_if<op::Direct>(&action)) return direct->bytes;
  std::size_t size = 0;
  if (const auto* batch = std::get_if<op::Batch>(&action))
    for (const auto& item : batch->items)
      if (const auto* put = std::get_if<op::Put>(&item)) size += put->value.size();
  return size;
}

/// Returns the bucket that an action is limited to, if any.
constexpr auto bucket_of = [](const auto& action) -> std::optional<BytesView> {
  if constexpr (requires { action.key; }) return action.key.bucket();
  if constexpr (requires { action.token; }) return action.token.key.bucket();
  if constexpr (requires { action.bucket; })
    if (action.bucket != port::every_bucket) return action.bucket;
  return std::nullopt;
};

}  // namespace

Channel::Channel(Gateway& gateway, Caller caller, Receiver& receiver, const ChannelLimits& limits)
    : gateway_(gateway), caller_(caller), receiver_(receiver), limits_(limits) {}

Channel::~Channel() {
  gateway_.budget.used -= held_ + buffered_;
  gateway_.budget.reads -= reads_;
}

void Channel::submit(Operation&& operation, std::uint64_t tag) {
  const Call call{operation.method, operation.options, tag};
  const std::size_t bytes = payload_of(operation.action);
  if (auto allowed = authorize(operation); !allowed) return receiver_.on_result(call, port::Failure{allowed.error()});
  const auto* get = std::get_if<op::Get>(&operation.action);
  if (auto admitted = admit(get != nullptr ? gateway_.budget.known_size(get->key.token) : bytes); !admitted)
    return receiver_.on_result(call, port::Failure{admitted.error()});

  if (auto request = single_request(gateway_, operation)) {
    if (bytes > 0) gateway_.budget.observe(bytes);
    const bool reads =
        bytes == 0 && (call.method->permission == Permission::read || call.method->permission == Permission::backup);
    return send(*std::move(request), {call, bytes, reads, nullptr});
  }
  Task& task = tasks_.emplace_back(*this, call, bytes);
  if (operation.streamed) streaming_ = &task;
  execute(task, std::move(operation));
}

Result<> Channel::authorize(const Operation& operation) const {
  const auto* batch = std::get_if<op::Batch>(&operation.action);
  if (batch == nullptr || batch->items.empty())
    return authorize(*operation.method, std::visit(bucket_of, operation.action));
  for (const auto& item : batch->items)
    if (auto allowed = authorize(*operation.method, std::visit(bucket_of, item)); !allowed) return allowed;
  return {};
}

Result<> Channel::authorize(const Method& method, std::optional<BytesView> bucket) const {
  if (bucket == ring::reserved_bucket)
    return fail(ErrorCode::invalid, "the cluster keeps that bucket for itself: choose another name");
  return gateway_.authorize ? gateway_.authorize(caller_, method, bucket) : Result<>();
}

void Channel::write(BytesView bytes, bool last) {
  if (streaming_ != nullptr && streaming_->reserve(bytes.size())) streaming_->add_body(bytes, last);
}

void Channel::send(port::ClientRequest&& request, Pending&& pending) {
  if (const auto* put = std::get_if<port::PutRequest>(&request))
    gateway_.budget.note_size(put->key.token, put->value.size());
  if (const auto* get = std::get_if<port::GetRequest>(&request)) {
    pending.key = get->key.token;
    pending.bytes += gateway_.budget.known_size(pending.key);
  }
  hold(pending.bytes);
  reads_ += pending.reads;
  gateway_.budget.reads += pending.reads;
  requests_.emplace_back(pending_.emplace(std::move(pending)), std::move(request));
}

void Channel::poll(std::vector<Asked>& asked) {
  while (can_resume()) {
    Task* task = blocked_.front();
    blocked_.erase(blocked_.begin());
    task->resume();
  }
  if (asked.empty())
    asked.swap(requests_);
  else
    std::ranges::move(std::exchange(requests_, {}), std::back_inserter(asked));
  reap();
  account();
}

void Channel::reply(std::uint64_t id, port::ClientReply&& reply) {
  Pending* found = pending_.find(id);
  ensure(found != nullptr, "a reply to no pending request");
  Pending pending = std::move(*found);
  pending_.erase(id);
  release(pending.bytes);
  if (pending.reads) {
    --reads_;
    --gateway_.budget.reads;
    const std::size_t bytes = payload_of(reply);
    gateway_.budget.observe(bytes);
    if (std::holds_alternative<port::GetReply>(reply)) gateway_.budget.note_size(pending.key, bytes);
  }
  if (pending.step) {
    Task& task = pending.step->task;
    task.on_reply(std::move(pending.step), std::move(reply));
    reap();
  } else {
    receiver_.on_result(pending.call, outcome_of(std::move(reply)));
  }
  account();
}

/// Destroys finished tasks. Called only where none of their functions is running.
void Channel::reap() {
  if (!tasks_.empty()) tasks_.remove_if([](const Task& task) { return task.finished_ && task.steps_ == 0; });
}

// --- The budget ---

void Channel::hold(std::size_t bytes) {
  held_ += bytes;
  gateway_.budget.used += bytes;
}

void Channel::release(std::size_t bytes) {
  held_ -= bytes;
  gateway_.budget.used -= bytes;
}

/// Counts gathered results twice, because they are copied into one response when their batch ends.
void Channel::account() {
  const auto [input, gathered, unread] = receiver_.buffers();
  gateway_.budget.used -= std::exchange(buffered_, input + 2 * gathered + unread);
  gateway_.budget.used += buffered_;
}

Result<> Channel::admit(std::size_t bytes) const {
  const Budget& budget = gateway_.budget;
  if (budget.used + bytes <= budget.limit || held_ + buffered_ + bytes <= budget.guaranteed) return {};
  return fail(
      ErrorCode::overloaded,
      fmt::format("this node's {} MiB for requests and answers are in use: try again later, or use another node",
                  budget.limit >> 20));
}

Result<> Channel::admit_output(std::size_t bytes) const {
  const auto [input, gathered, unread] = receiver_.buffers();
  const std::size_t buffered = input + gathered + unread;
  if (buffered <= limits_.output_bytes_max) return admit(bytes);
  return fail(ErrorCode::overloaded,
              fmt::format("{} bytes of answers on this connection are unread, or wait for the rest of their batch, and "
                          "{} are the limit: read them, or ask for fewer keys",
                          buffered, limits_.output_bytes_max));
}

/// Replaces values that do not fit with an error. The reply to a write has no payload, so it is always delivered.
Outcome Channel::outcome_of(port::ClientReply&& reply) const {
  if (const std::size_t bytes = payload_of(reply); bytes > 0)
    if (auto admitted = admit_output(bytes); !admitted) return port::Failure{admitted.error()};
  return std::visit([](auto& one) { return Outcome(std::move(one)); }, reply);
}

/// Always allows one read, so a paused channel is woken by a reply of its own.
bool Channel::may_read() const {
  const Budget& budget = gateway_.budget;
  return reads_ == 0 || (reads_ * budget.read_estimate < limits_.in_flight_pause_bytes &&
                         budget.reads * budget.read_estimate < budget.limit / 4);
}

bool Channel::can_resume() const {
  if (blocked_.empty() || downloads_ >= downloads_max) return false;
  return receiver_.buffers().unread < (gateway_.budget.tight() ? 1 : limits_.output_pause_bytes);
}

}  // namespace starling::gateway
