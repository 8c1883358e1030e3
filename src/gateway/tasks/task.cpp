#include "gateway/tasks/task.hpp"

#include <algorithm>
#include <optional>

#include "base/ensure.hpp"
#include "base/error_table.hpp"
#include "gateway/tasks/atomic_items.hpp"
#include "gateway/tasks/item_kind.hpp"
#include "gateway/tasks/scheduler.hpp"

namespace starling::gateway {

namespace {

struct RetryRule {
  int attempts{};
  std::optional<Duration> timeout{};  ///< unless the client names one
};

/// Four such pauses leave a client that waits for a chunk most of its time.
constexpr std::uint32_t pause_ms_max = 1000;

/// The retry table. A client's own request is never repeated: only the client knows whether that is safe. Chunks never
/// change and the records of uploads merge, so both are repeated even when in doubt. The next sweep repeats a sweep.
RetryRule rule_for(Purpose purpose) {
  switch (purpose) {
    case Purpose::client:
    case Purpose::wait:
    case Purpose::idempotency_record:
    case Purpose::optional: return {.attempts = 1};
    case Purpose::upload_record: return {.attempts = 5};
    case Purpose::chunk: return {.attempts = 5, .timeout = 10s};
    case Purpose::sweep: return {.attempts = 1, .timeout = 10s};
  }
  return {};
}

std::optional<Duration> timeout_for(Purpose purpose, const Options& options) {
  return options.timeout ? options.timeout : rule_for(purpose).timeout;
}

void lower_level(port::ClientRequest& request, port::QuorumLevel level) {
  using Kind = port::QuorumLevel::Kind;
  if (level.kind != Kind::one && level.kind != Kind::number) return;
  if (auto* get = std::get_if<port::GetRequest>(&request); get != nullptr && get->r.kind != Kind::all) get->r = level;
  if (auto* put = std::get_if<port::PutRequest>(&request)) put->w = level;
}

}  // namespace

Task::Task(Scheduler& scheduler, const Operation& operation, std::uint64_t tag)
    : write_level(operation.options.w), scheduler_(scheduler), call_{operation.method, operation.options, tag} {}

Gateway& Task::gateway() const { return scheduler_.gateway(); }

Guard& Task::guard() const { return scheduler_.guard(); }

// --- Core requests ---

void Task::send(Purpose purpose, port::ClientRequest&& request, Then<port::ClientReply&&> then) {
  // Once the client has its result, the operation must start nothing new.
  if (finished_) return;
  // Every request passes here, so no task can write an item of the wrong kind unnoticed.
  if (gateway().access.has_atomic_items() && send_to_atomic_item(*this, request, then)) return;
  guard_item_write(gateway(), request, then);
  const std::size_t bytes = payload_of(request);
  // The charge for a value moves from the task to the request that writes it.
  const std::size_t moved = std::min(held_, bytes);
  held_ -= moved;
  scheduler_.release(moved);
  const Charge charge =
      gateway().budget.note_request(request, purpose == Purpose::chunk ? gateway().chunk_bytes : bytes,
                                    purpose == Purpose::client ? std::optional(moved) : std::nullopt);
  attempt(std::move(request), {.task = this, .purpose = purpose, .then = std::move(then), .charge = charge});
}

void Task::forward(port::ClientRequest&& request) {
  send(Purpose::client, std::move(request), [this](port::ClientReply&& reply) { finish_with(std::move(reply)); });
}

void Task::attempt(port::ClientRequest&& request, Step&& step) {
  ++steps_;
  step.stage = stage_;
  if (++step.attempts < rule_for(step.purpose).attempts) step.retry = std::make_unique<port::ClientRequest>(request);
  scheduler_.send(std::move(request), std::move(step));
}

void Task::on_reply(Step& step, port::ClientReply&& reply) {
  --steps_;
  // A late reply only releases the task: its continuation could produce a second result.
  if (finished_) return end_if_idle();
  if (step.stage != stage_) return;
  gateway().budget.note_reply(step.charge, reply);
  steps_done_ += std::holds_alternative<port::Failure>(reply) ? 0 : 1;
  if (auto* failure = std::get_if<port::Failure>(&reply)) {
    ErrorCode& code = failure->error.code;
    // The node has already waited for as long as it could. Only work that is under way is worth another wait.
    const bool gives_up = code == ErrorCode::overloaded && failure->error.retry_after_ms != 0 && steps_done_ < 2;
    if (const auto retry = std::move(step.retry);
        retry && !gives_up && (meaning_of(code).retryable || code == ErrorCode::in_doubt)) {
      if (code == ErrorCode::unavailable) lower_level(*retry, write_level);
      ensure(step.purpose != Purpose::client, "only the client repeats its own request");
      const std::uint32_t advised_ms = code == ErrorCode::overloaded ? failure->error.retry_after_ms : 0;
      step.pause_ms = static_cast<std::uint16_t>(std::min(advised_ms, pause_ms_max));
      return attempt(std::move(*retry), std::move(step));
    }
    // Whatever became of an internal request, the client's key is unchanged.
    if (step.purpose != Purpose::client && meaning_of(code).may_have_happened) code = ErrorCode::unavailable;
  }
  if (auto* page = std::get_if<port::ScanReply>(&reply)) wrap_atomic_items(*page);
  step.then(std::move(reply));
}

template <class Reply>
Then<port::ClientReply&&> Task::or_fail(Then<Reply&&> then) {
  return [this, next = std::move(then)](port::ClientReply&& reply) {
    if (auto* failure = std::get_if<port::Failure>(&reply)) return fail(std::move(failure->error));
    next(std::get<Reply>(std::move(reply)));
  };
}

void Task::get(Purpose purpose, ring::Key key, port::QuorumLevel r, Then<port::GetReply&&> then) {
  const auto timeout = timeout_for(purpose, options());
  send(purpose, port::GetRequest{.key = std::move(key), .r = r, .timeout = timeout, .hidden = true},
       or_fail<port::GetReply>(std::move(then)));
}

void Task::put(Purpose purpose, port::PutRequest request, Then<port::PutReply&&> then) {
  request.timeout = timeout_for(purpose, options());
  send(purpose, std::move(request), or_fail<port::PutReply>(std::move(then)));
}

// --- The value that the client sends ---

void Task::await_body(std::size_t bytes, Then<> then) {
  body_wanted_ = bytes;
  if (body_ended_ || !wants_body()) return then();
  on_body_ = std::move(then);
}

void Task::set_body(Bytes body) {
  body_ = std::move(body);
  body_ended_ = true;
}

void Task::add_body(BytesView bytes, bool last) {
  body_.erase(0, std::exchange(body_taken_, 0));
  body_ += bytes;
  body_ended_ = last;
  if (on_body_ && (body_ended_ || !wants_body())) std::exchange(on_body_, nullptr)();
}

Bytes Task::take_body(std::size_t bytes_max) {
  body_wanted_ = bytes_max;
  if (body_taken_ == 0 && body_.size() <= bytes_max) return std::exchange(body_, {});
  Bytes taken = body_.substr(body_taken_, bytes_max);
  body_taken_ += taken.size();
  if (body_bytes() < bytes_max) body_.substr(std::exchange(body_taken_, 0)).swap(body_);
  return taken;
}

// --- Flow control ---

void Task::await_reader(Then<> then) {
  stop_download();
  if (!std::exchange(on_reader_, std::move(then))) scheduler_.blocked_.push_back(this);
}

void Task::resume() {
  downloading_ = true;
  ++scheduler_.downloads_;
  std::exchange(on_reader_, nullptr)();
}

void Task::stop_download() {
  if (std::exchange(downloading_, false)) --scheduler_.downloads_;
}

bool Task::admit(std::size_t bytes) {
  const auto admitted = scheduler_.admit(bytes);
  if (!admitted) fail(admitted.error());
  return admitted.has_value();
}

bool Task::reserve(std::size_t bytes) {
  if (!admit(bytes)) return false;
  held_ += bytes;
  scheduler_.hold(bytes);
  return true;
}

bool Task::announce(std::size_t steps) {
  // Bounds the memory of the operations that wait. A connection's only operation may always wait.
  constexpr std::int64_t waiting_steps_max = 100'000;
  if (gateway().free_requests < -waiting_steps_max && scheduler_.in_flight() > 0) {
    const std::string cause = gateway().overload_message();
    ++gateway().shed;
    fail({ErrorCode::overloaded, cause.empty() ? "too many batches wait at this node: try again" : cause, 250});
    return false;
  }
  steps_left_ = static_cast<std::uint32_t>(steps);
  gateway().free_requests -= steps_left_;
  return true;
}

bool Task::may_read() const { return scheduler_.may_read(); }

Result<> Task::admit_output(std::size_t bytes) const { return scheduler_.admit_output(bytes); }

// --- Results ---

bool Task::emit(std::size_t index, port::ClientReply&& reply, BytesView key) {
  // The signer of this part takes its key from the call.
  if (!key.empty()) call_.subject = key;
  Outcome outcome = scheduler_.outcome_of(std::move(reply));
  const bool failed = std::holds_alternative<port::Failure>(outcome);
  scheduler_.receiver_.on_part(call_, index, std::move(outcome));
  call_.other_kind = {};
  scheduler_.account();
  return !failed;
}

void Task::emit(Data data) { scheduler_.receiver_.on_part(call_, 0, std::move(data)); }

void Task::finish(Outcome&& outcome) {
  if (on_result_) {
    ++stage_;
    return std::exchange(on_result_, nullptr)(std::move(outcome));
  }
  ensure(!std::exchange(finished_, true), "an operation has one result");
  stop_download();
  std::erase(scheduler_.blocked_, this);
  if (scheduler_.streaming_ == this) scheduler_.streaming_ = nullptr;
  scheduler_.release(std::exchange(held_, 0));
  scheduler_.answer(call_, std::move(outcome));
  end_if_idle();
}

/// Retires a finished task once no step points to it. It is destroyed later, because its code may still be running.
void Task::end_if_idle() {
  if (steps_ == 0) scheduler_.ended_.splice(scheduler_.ended_.end(), scheduler_.tasks_, place_);
}

void Task::finish_with(port::ClientReply&& reply) { finish(scheduler_.outcome_of(std::move(reply))); }

void Task::fail(Error error) {
  if (const Then<> handler = on_failure) return handler();
  finish(port::Failure{std::move(error)});
}

}  // namespace starling::gateway
