#include "node/admission.hpp"

namespace starling::node {
namespace {

/// Read repair and hints, or a page of a transfer.
bool is_background(const wire::Message& message) {
  const auto* merge = std::get_if<wire::MergeRequest>(&message);
  if (merge != nullptr) return merge->background;
  // The rows of a link wait in sites::Runner::admit(), where the puller's own do too.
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

bool must_wait(const port::MessageArrived& arrived, flow::Control& flow, Instant now) {
  const wire::Message& message = arrived.message;
  if (is_background(message)) return !flow.disk().admit_background(flow::work_of(message), now);
  return is_replication(message) && !flow.disk().admits_replication(now);
}

void hold(port::MessageArrived&& arrived, Duration default_timeout, flow::Control& flow, Instant now, Resume resume) {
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
