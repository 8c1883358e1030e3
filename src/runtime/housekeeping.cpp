#include "runtime/housekeeping.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "port/own_request.hpp"
#include "runtime/loop/wall_time.hpp"

namespace starling::runtime {

Housekeeping::Housekeeping(gateway::Gateway& gateway, EventSink& sink, Log& log, Random random, Instant now)
    : gateway_(gateway),
      channel_(gateway, {gateway::Caller::Via::internal}, *this),
      sink_(sink),
      log_(log),
      random_(random),
      next_(now + Duration(random_.below(period.count()))),
      began_(now),
      ended_(now) {}

void Housekeeping::set_usage(const wire::Usage& usage) {
  // A fifth of a small disk would be gone before a sweep has run.
  const std::uint64_t wanted = std::max(usage.data_bytes / 4, std::min<std::uint64_t>(2 * usage.data_bytes, 1U << 30));
  is_short_ = usage.disk_free_bytes && *usage.disk_free_bytes < wanted;
  changed_ |= std::exchange(data_bytes_, usage.data_bytes) != usage.data_bytes;
  changed_ |= std::exchange(keys_, usage.keys) != usage.keys;
}

/// Each sweep reads two keys per large value, so one that frees nothing is followed by a much longer pause.
bool Housekeeping::is_extra_sweep_due(Instant now) const {
  const Duration took = ended_ - began_, idle = now - ended_;
  if (is_short_)
    return deleted_ || (idle >= 10 * took && idle >= (!changed_ ? 10s : gateway_.has_large_values ? 0s : 2s));
  if (!gateway_.has_large_values) return changed_ && idle >= 1min && gateway_.unreferenced.counted_ms == 0;
  // A sweep that has only waited for a busy disk must not leave the status outdated for many minutes.
  const Duration work = std::min<Duration>(took, 1ms * requests_);
  return idle >= 200 * work && idle >= (changed_ ? 10s : 60s);
}

void Housekeeping::sweep(gateway::op::Sweep::Mode mode) {
  began_ = gateway_.now();
  changed_ = false;
  requests_ = 0;
  channel_.submit({&gateway::method_named("uploads.sweep"), {}, gateway::op::Sweep{wall_time(), mode}});
}

void Housekeeping::tick(Instant now) {
  if (auto swept = std::exchange(swept_, std::nullopt)) sink_.handle(*std::move(swept));
  if (channel_.in_flight() > 0) return;
  if (const auto requested = std::exchange(requested_, std::nullopt)) {
    answers_ = requested->ticket;
    sweep(requested->urgent ? gateway::op::Sweep::Mode::urgent : gateway::op::Sweep::Mode::scheduled);
    return poll();
  }
  if (now < next_) {
    if (!is_extra_sweep_due(now)) return;
    sweep(is_short_ ? gateway::op::Sweep::Mode::urgent : gateway::op::Sweep::Mode::count);
    return poll();
  }
  next_ = now + period / 2 + Duration(random_.below(period.count()));
  channel_.submit({&gateway::method_named("cluster.members"), {}, gateway::op::Direct{port::MembersRequest{}}});
  poll();
}

void Housekeeping::answer(port::ClientToken token, port::ClientReply reply) {
  channel_.reply(token.value & ~port::own_request_bit, std::move(reply));
  poll();
}

void Housekeeping::on_result(const gateway::Call&, gateway::Outcome&& outcome) {
  const auto* swept = std::get_if<gateway::Done>(&outcome);
  if (swept != nullptr) ended_ = gateway_.now();
  if (const auto ticket = std::exchange(answers_, std::nullopt))
    swept_ = {*ticket, swept != nullptr ? swept->uploads_left : std::nullopt};
  deleted_ = swept != nullptr && swept->count > 0;
  if (deleted_)
    log_.info(fmt::format("deleted the chunks of {} unreferenced large values or abandoned uploads", swept->count));
  const auto* members = std::get_if<port::MembersReply>(&outcome);
  if (members == nullptr) return;
  const auto nodes = std::ranges::count_if(members->members, &port::MemberInfo::in_ring);
  if (nodes > 0 && random_.below(static_cast<std::uint64_t>(nodes)) == 0) sweep(gateway::op::Sweep::Mode::scheduled);
}

void Housekeeping::poll() {
  std::vector<gateway::Asked> asked;
  channel_.poll(asked);
  requests_ += std::ssize(asked);
  for (auto& [id, request, priority] : asked)
    sink_.handle(port::ClientAsked{{port::own_request_bit | id}, std::move(request), wall_time()});
}

}  // namespace starling::runtime
