#include "gateway/tasks/scheduler.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

#include "base/ensure.hpp"
#include "gateway/guard/audit.hpp"
#include "gateway/guard/conceal.hpp"

namespace starling::gateway {

namespace {

/// More concurrent downloads would not make a connection faster.
constexpr std::size_t downloads_max = 2;

}  // namespace

Scheduler::Scheduler(Gateway& gateway, Caller caller, Receiver& receiver, const ChannelLimits& limits)
    : gateway_(gateway), guard_(gateway, caller), receiver_(receiver), limits_(limits) {}

Scheduler::~Scheduler() {
  gateway_.budget.used -= held_ + buffered_;
  gateway_.budget.reads -= reads_;
}

Task& Scheduler::add_task(const Operation& operation, std::uint64_t tag) {
  Task& task = tasks_.emplace_front(*this, operation, tag);
  task.place_ = tasks_.begin();
  if (operation.streamed) streaming_ = &task;
  return task;
}

void Scheduler::refuse(const Operation& operation, std::uint64_t tag, const Error& error) {
  receiver_.on_result({operation.method, operation.options, tag}, port::Failure{error});
}

void Scheduler::answer(const Call& call, Outcome&& outcome) {
  audit_result(guard_, call, outcome);
  conceal(gateway_, guard_, *call.method, outcome);
  if (!std::holds_alternative<port::InfoReply>(outcome)) return receiver_.on_result(call, std::move(outcome));
  Call with_grants = call;
  with_grants.writable_buckets = guard_.writable_buckets();
  receiver_.on_result(with_grants, std::move(outcome));
}

void Scheduler::write(BytesView bytes, bool last) {
  if (streaming_ != nullptr && streaming_->reserve(bytes.size())) streaming_->add_body(bytes, last);
}

void Scheduler::send(port::ClientRequest&& request, Task::Step&& step) {
  const Charge charge = step.charge;
  waiting_ += step.purpose == Purpose::wait;
  const port::Priority priority{guard_.share().user_id(), steps_done + step.task->steps_done_,
                                std::exchange(step.task->steps_left_, 0), limits_.follows_node, step.pause_ms};
  requests_.emplace_back(steps_.emplace(std::move(step)), std::move(request), priority);
  hold(charge);
}

void Scheduler::poll(std::vector<Asked>& asked) {
  while (can_resume()) {
    Task* task = blocked_.front();
    blocked_.erase(blocked_.begin());
    task->resume();
  }
  if (asked.empty())
    asked = std::exchange(requests_, {});
  else
    std::ranges::move(std::exchange(requests_, {}), std::back_inserter(asked));
  ended_.clear();
  account();
}

void Scheduler::reply(std::uint64_t id, port::ClientReply&& reply) {
  if ((id & single_bit) != 0)
    finish_single(id & ~single_bit, std::move(reply));
  else
    continue_task(id, std::move(reply));
  account();
}

void Scheduler::finish_single(std::uint64_t id, port::ClientReply&& reply) {
  Single* found = singles_.find(id);
  ensure(found != nullptr, "a reply to no pending request");
  const Single single = std::move(*found);  // the receiver may submit further operations
  singles_.erase(id);
  release(single.charge);
  gateway_.budget.note_reply(single.charge, reply);
  answer(single.call, outcome_of(std::move(reply)));
}

void Scheduler::continue_task(std::uint64_t id, port::ClientReply&& reply) {
  Task::Step* found = steps_.find(id);
  ensure(found != nullptr, "a reply to no pending request");
  Task::Step step = std::move(*found);
  steps_.erase(id);
  release(step.charge);
  waiting_ -= step.purpose == Purpose::wait;
  step.task->on_reply(step, std::move(reply));
  ended_.clear();
}

// --- The budget ---

void Scheduler::hold(std::size_t bytes) {
  held_ += bytes;
  gateway_.budget.used += bytes;
}

void Scheduler::release(std::size_t bytes) {
  held_ -= bytes;
  gateway_.budget.used -= bytes;
}

void Scheduler::hold(const Charge& charge) {
  hold(charge.bytes);
  reads_ += charge.reads;
  gateway_.budget.reads += charge.reads;
  --gateway_.free_requests;
  update_share();
}

void Scheduler::release(const Charge& charge) {
  release(charge.bytes);
  reads_ -= charge.reads;
  gateway_.budget.reads -= charge.reads;
}

/// Counts gathered results twice, because they are copied into one response when their batch ends.
void Scheduler::account() {
  const auto [input, gathered, unread] = receiver_.buffers();
  gateway_.budget.used -= std::exchange(buffered_, input + 2 * gathered + unread);
  gateway_.budget.used += buffered_;
  update_share();
}

Result<> Scheduler::admit_beyond_guarantee(std::size_t bytes) {
  update_share();
  if (auto admitted = guard_.check_bytes(bytes); !admitted) return admitted;
  const Budget& budget = gateway_.budget;
  if (budget.used + bytes <= budget.limit || held_ + buffered_ + bytes <= budget.guaranteed) return {};
  ++gateway_.shed;
  return fail(
      ErrorCode::overloaded,
      fmt::format("this node's {} MiB for requests and answers are in use: try again later, or use another node",
                  budget.limit >> 20));
}

Result<> Scheduler::admit_output(std::size_t bytes) {
  const auto [input, gathered, unread] = receiver_.buffers();
  const std::size_t buffered = input + gathered + unread;
  if (buffered <= limits_.output_bytes_max) return admit(bytes);
  ++gateway_.shed;
  return fail(ErrorCode::overloaded,
              fmt::format("{} bytes of answers on this connection are unread, or wait for the rest of their batch, and "
                          "{} are the limit: read them, or ask for fewer keys",
                          buffered, limits_.output_bytes_max));
}

/// Replaces values that do not fit with an error. The reply to a write has no payload, so it is always delivered.
Outcome Scheduler::outcome_of(port::ClientReply&& reply) {
  if (const std::size_t bytes = payload_of(reply); bytes > 0)
    if (auto admitted = admit_output(bytes); !admitted) return port::Failure{admitted.error()};
  return std::visit([](auto& one) { return Outcome(std::move(one)); }, reply);
}

/// Always allows one read, so a paused channel is woken by a reply of its own.
bool Scheduler::may_read() const {
  const Budget& budget = gateway_.budget;
  return reads_ == 0 || (reads_ * budget.read_estimate < limits_.in_flight_pause_bytes &&
                         budget.reads * budget.read_estimate < budget.limit / 4);
}

bool Scheduler::can_resume() const {
  if (blocked_.empty() || downloads_ >= downloads_max) return false;
  return receiver_.buffers().unread < (gateway_.budget.tight() ? 1 : limits_.output_pause_bytes);
}

}  // namespace starling::gateway
