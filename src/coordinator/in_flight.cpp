#include "coordinator/in_flight.hpp"

#include <fmt/format.h>

#include "base/error_table.hpp"
#include "coordinator/levels.hpp"

namespace starling::coordinator {

Request InFlight::write_request(Requester requester, Write&& write, const View& view) const {
  const bool is_hindered = view.has_slow_disk(self_) || (config_.disk_full && !write.tombstone);
  if (view.ring.owns(issuer(), write.partition) && !is_hindered)
    return Request(std::in_place_type<PutRequest>, requester, std::move(write));
  return ForwardedWrite(requester, std::move(write));
}

InFlight::InFlight(const Config& config, NodeId self, const Secret& secret, Random random)
    : config_(config),
      self_(self),
      secret_(secret),
      read_latency_(config.hedge_floor, config.hedge_ceiling),
      works_(random.next()) {}

Result<void> InFlight::admit(std::size_t bytes, port::Outbox& out) const {
  if (size() < config_.in_flight_max && bytes_ + bytes <= config_.bytes_in_flight_max) return {};
  out.notice(port::NoticeKind::request_overloaded);
  return fail(ErrorCode::overloaded,
              fmt::format("{} requests with {} bytes are under way on this node; try again later", size(), bytes_));
}

void InFlight::start(Request&& request, std::size_t bytes, Instant deadline, const View& view, port::Outbox& out,
                     bool traced) {
  start_made([&] { return std::move(request); }, bytes, deadline, view, out, traced);
}

void InFlight::begin(std::uint64_t number, const View& view, port::Outbox& out, bool traced) {
  if (traced) works_.find(number)->trace = std::make_unique<Trace>(self_, view.now);
  react(number, view, out, [](auto& begun, Step& step) { return begun.begin(step); });
}

void InFlight::on_storage(std::uint64_t number, Result<storage::Answer>&& answer, const View& view, port::Outbox& out) {
  works_.expect(number);
  if (Trace* trace = trace_of(number)) trace->stored(view.now, answer);
  react(number, view, out, [&](auto& request, Step& step) {
    if constexpr (requires { request.on_storage(std::move(answer), step); })
      return request.on_storage(std::move(answer), step);
    else
      return Progress::waiting;
  });
}

flow::Waiter::Then Step::turn_callback() const { return requests.turn_callback(number); }

flow::Waiter::Then InFlight::turn_callback(std::uint64_t number) {
  return [this, number](const Result<>& turn, const View& view, port::Outbox& out) {
    react(number, view, out, [&](auto& request, Step& step) {
      if constexpr (requires { request.on_turn(turn, step); })
        return request.on_turn(turn, step);
      else
        return Progress::waiting;
    });
  };
}

void InFlight::on_peer_lost(NodeId peer, const View& view, port::Outbox& out) {
  replica_latencies_.forget(peer);
  for (std::uint32_t slot = 0; slot < works_.slots(); ++slot)
    if (const auto number = works_.in_slot(slot))
      react(*number, view, out, [&](auto& request, Step& step) { return request.on_peer_lost(peer, step); });
}

void InFlight::on_ring(const View& view, port::Outbox& out) {
  for (std::uint32_t slot = 0; slot < works_.slots(); ++slot)
    if (const auto number = works_.in_slot(slot))
      react(*number, view, out, [&](auto& request, Step& step) {
        if constexpr (requires { request.on_ring(step); })
          return request.on_ring(step);
        else
          return Progress::waiting;
      });
}

void InFlight::on_timer(std::uint64_t number, const View& view, port::Outbox& out) {
  if (number != timer_) return;
  armed_.reset();
  while (const auto slot = wakes_.pop(view.now))
    if (const auto tenant = works_.in_slot(*slot)) wake(*tenant, view, out);
  arm_timer(out);
}

void InFlight::wake(std::uint64_t number, const View& view, port::Outbox& out) {
  const Instant wanted = works_.find(number)->wake;
  if (wanted > view.now) return wakes_.want(SlotTable<Work>::slot_of(number), wanted);
  react(number, view, out, [](auto& request, Step& step) {
    step.wake = step.deadline;
    if constexpr (requires { request.on_late(step); })
      return request.on_late(step);
    else
      return Progress::waiting;
  });
}

Step InFlight::step_at(Instant deadline, const View& view, port::Outbox& out, std::uint64_t number) {
  return {config_, self_,  secret_,  read_latency_, replica_latencies_, last_acks_, *this, view,
          out,     number, deadline, deadline};
}

void InFlight::settle(Work& work, Progress progress, Step& step) {
  while (progress == Progress::next_stage) {
    step.number = works_.renumber(step.number);
    step.wake = step.deadline;
    const std::size_t before = step.out.effects().size();
    progress = begin_next_stage(work, step);
    follow(work, before, step);
  }
  if (progress == Progress::answered) {
    let_listen(work);
    if (listening_ > config_.listening_max) {
      std::visit([&](auto& request) { request.on_deadline(step); }, work.request);
      progress = Progress::finished;
    }
  }
  if (progress == Progress::finished) {
    bytes_ -= work.bytes;
    listening_ -= work.answered ? 1 : 0;
    works_.erase(step.number);
    return;
  }
  work.wake = step.wake;
  wakes_.want(SlotTable<Work>::slot_of(step.number), work.wake);
}

void InFlight::follow(Work& work, std::size_t first, const Step& step) {
  if (work.trace) work.trace->follow(step.out, first, step.view.now);
  if (!work.hedged) return;
  for (port::Effect& effect : std::span(step.out.effects()).subspan(first))
    if (auto* answer = std::get_if<port::AnswerClient>(&effect))
      if (auto* failure = std::get_if<port::Failure>(&answer->reply);
          failure && failure->error.code != ErrorCode::in_doubt)
        failure->error = {ErrorCode::in_doubt,
                          "the coordinating replica has stopped answering, and a second attempt has ended with " +
                              std::string(name_of(failure->error.code))};
}

void InFlight::serve_parts(const View& view, port::Outbox& out) {
  for (auto& [part, deadline] : std::exchange(new_parts_, {})) start(std::move(part), 0, deadline, view, out);
  for (const std::uint64_t number : std::exchange(ended_parts_, {}))
    react(number, view, out, [](auto& request, Step& step) {
      if constexpr (requires { request.on_part_done(step); })
        return request.on_part_done(step);
      else
        return Progress::waiting;
    });
}

void InFlight::let_listen(Work& work) {
  if (std::exchange(work.answered, true)) return;
  bytes_ -= std::exchange(work.bytes, 0);
  ++listening_;
}

/// Retries the write as its client would. A tombstone has its context by now, and so is idempotent.
Request InFlight::hedge(Work& work, ForwardedWrite& first, const Step& step) const {
  work.hedged = true;
  step.out.notice(port::NoticeKind::write_hedged);
  Write write = first.take_write();
  if (write.tombstone || write.repeat) return write_request(first.requester(), std::move(write), step.view);
  write.retry_age_ms = write.retry_age_ms.value_or(0);
  const port::QuorumLevel r = level_before_retry(write, step.view, self_);
  InformedWrite retry(first.requester(), PlainPut{}, r, std::move(write));
  retry.date_from(work.began);
  return retry;
}

Progress InFlight::begin_next_stage(Work& work, Step& step) {
  auto* informed = std::get_if<InformedWrite>(&work.request);
  auto* forwarded = std::get_if<ForwardedWrite>(&work.request);
  if (informed && informed->stage() == InformedWrite::Stage::write)
    work.request = write_request(informed->requester(), informed->take_write(), step.view);
  else if (informed && informed->stage() == InformedWrite::Stage::join)
    work.request = JoinRequest(std::get<port::ClientToken>(informed->requester()), informed->take_write());
  else if (forwarded && forwarded->is_abandoned())
    work.request = hedge(work, *forwarded, step);
  else if (forwarded && forwarded->is_ours(step))
    work.request = PutRequest(forwarded->requester(), forwarded->take_write());
  return std::visit([&](auto& request) { return request.begin(step); }, work.request);
}

void InFlight::arm_timer(port::Outbox& out) {
  const auto earliest = wakes_.earliest();
  if (!earliest || (armed_ && *armed_ <= *earliest)) return;
  armed_ = earliest;
  out.arm({port::Room::coordinator, ++timer_}, *earliest);
}

}  // namespace starling::coordinator
