#include "node/admission.hpp"

#include "base/transfer_time.hpp"

namespace starling::node {
namespace {

/// Administration, health checks and watches never wait.
template <class T>
concept DataRequest = port::OneOf<T, port::GetRequest, port::PutRequest, port::TouchRequest, port::ScanRequest,
                                  port::QueryRequest, port::AtomicRequest, port::BackupScanRequest,
                                  port::BackupGetRequest, port::RestoreRequest, port::RewindRequest>;

template <DataRequest T>
Duration timeout_of(const T& request, Duration default_timeout) {
  std::size_t bytes = 0;
  if constexpr (std::same_as<T, port::PutRequest>) bytes = request.value.size();
  if constexpr (std::same_as<T, port::AtomicRequest>) bytes = request.operation.value.size();
  return request.timeout.value_or(timeout_for_size(default_timeout, bytes));
}

/// Counts a wait as time in transit, like the gateway.
template <DataRequest T>
void add_wait(T& request, Duration waited, Duration default_timeout) {
  request.timeout = std::max<Duration>(timeout_of(request, default_timeout) - waited, 1ms);
  const auto waited_ms = static_cast<std::uint64_t>(waited / 1ms);
  if constexpr (requires { request.delay_ms; }) request.delay_ms += waited_ms;
  if constexpr (std::same_as<T, port::AtomicRequest>)
    if (auto& age = request.operation.retry_age_ms; age || (waited >= 1s && request.operation.request_id != 0))
      age = age.value_or(0) + waited_ms;
}

/// Read repair and hints, or a page of a transfer.
bool is_background(const wire::Message& message) {
  const auto* merge = std::get_if<wire::MergeRequest>(&message);
  if (merge != nullptr) return merge->background;
  // The rows of a link wait in feed::Runner::admit(), where the puller's own do too.
  return flow::is_background(message) && !std::holds_alternative<wire::FeedRequest>(message) &&
         !std::holds_alternative<wire::FeedReply>(message);
}

bool is_replication(const wire::Message& message) {
  return std::holds_alternative<wire::MergeRequest>(message) || std::holds_alternative<wire::AtomicAccept>(message) ||
         std::holds_alternative<wire::StandInRequest>(message);
}

void refuse(const port::MessageArrived& arrived, const Error& error, port::Outbox& out) {
  std::visit(
      [&]<class T>(const T& one) {
        if constexpr (port::OneOf<T, wire::MergeRequest, wire::StandInRequest>)
          out.send(arrived.from, wire::MergeReply{one.request, error});
        if constexpr (std::same_as<T, wire::AtomicAccept>)
          out.send(arrived.from, wire::AtomicAccepted{one.request, error});
      },
      arrived.message);
}

}  // namespace

bool must_wait(const port::ClientAsked& asked, flow::Control& flow, Instant now, port::Outbox& out) {
  const auto* atomic = std::get_if<port::AtomicRequest>(&asked.request);
  const bool is_data = std::visit([]<class T>(const T&) { return DataRequest<T>; }, asked.request);
  if (!is_data || (atomic != nullptr && atomic->watched_version)) return false;
  if (!flow.loop().admits_request(now)) return true;
  flow.on_request(now, out);
  return false;
}

bool must_wait(const port::MessageArrived& arrived, flow::Control& flow, Instant now, port::Outbox&) {
  const wire::Message& message = arrived.message;
  if (is_background(message)) return !flow.disk().admit_background(flow::work_of(message), now);
  return is_replication(message) && !flow.disk().admits_replication(now);
}

void hold(port::ClientAsked&& asked, Duration default_timeout, flow::Control& flow, Instant now,
          Resume<port::ClientAsked> resume) {
  Duration timeout = default_timeout;
  std::visit(
      [&]<class T>(const T& request) {
        if constexpr (DataRequest<T>) timeout = std::clamp<Duration>(timeout_of(request, timeout), 1ms, 1min);
      },
      asked.request);
  auto then = [asked = std::move(asked), resume = std::move(resume), &flow, default_timeout, now](
                  const Result<>& turn, const port::View& view, port::Outbox& out) mutable {
    if (!turn) return out.answer(asked.token, port::Failure{turn.error()});
    std::visit(
        [&]<class T>(T& request) {
          if constexpr (DataRequest<T>) add_wait(request, view.now - now, default_timeout);
        },
        asked.request);
    flow.on_request(view.now, out);
    resume(std::move(asked), view.now, out);
  };
  flow.hold(flow.loop(), {1, std::move(then)}, now, now + timeout, now);
}

void hold(port::MessageArrived&& arrived, Duration default_timeout, flow::Control& flow, Instant now,
          Resume<port::MessageArrived> resume) {
  const bool background = is_background(arrived.message);
  const auto* merge = std::get_if<wire::MergeRequest>(&arrived.message);
  const Instant deadline = now + (merge != nullptr ? std::min<Duration>(merge->ttl, 1min) : default_timeout);
  flow::Waiter waiter{flow::work_of(arrived.message), nullptr, arrived.from};
  waiter.then = [arrived = std::move(arrived), resume = std::move(resume)](const Result<>& turn, const port::View& view,
                                                                           port::Outbox& out) mutable {
    if (!turn) return refuse(arrived, turn.error(), out);
    resume(std::move(arrived), view.now, out);
  };
  if (background) return flow.disk().hold_background(std::move(waiter));
  flow.disk().hold_replication(std::move(waiter), deadline);
}

}  // namespace starling::node
