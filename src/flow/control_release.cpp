// How Control lets waiting work begin, and refuses the work that is late.
#include <fmt/format.h>

#include "flow/control.hpp"

namespace starling::flow {
namespace {

constexpr Duration lateness_tolerated = 25ms;
constexpr Duration overload_shown_for = 10s;
constexpr Duration overload_logged_after = 1min;  ///< without a refusal

struct Cause {
  port::NoticeKind notice;
  const char* message;
};

Cause cause_of(const Control::Overload& overload) {
  using enum port::NoticeKind;
  switch (overload.resource) {
    case Resource::cpu: return {shed_for_cpu, "the CPU of the coordinating node"};
    case Resource::disk: return {shed_for_disk, "the disk of the coordinating node"};
    case Resource::link: return {shed_for_link, "the link to a replica"};
    case Resource::key: return {shed_for_key, "one atomic key"};
    case Resource::replica: break;
  }
  return {shed_for_replica, overload.peer ? "the disk of another replica" : "one of the replicas"};
}

}  // namespace

/// A gate knows no users, since writes also come from other nodes. But only the requests of a heavy user wait at the
/// Entry, and lose time there. So a few small writes a second pass a closed gate, if they have most of their time left.
bool Control::may_overtake(const Write& write, const Gate& gate, Instant now) {
  constexpr std::uint64_t work_max = 1024;
  constexpr Duration time_left_min = 1s, interval = 10ms, burst = 10 * interval;
  const bool is_light = write.renews_lease || (has_waiting_requests_ && write.deadline - now >= time_left_min);
  Instant& paid_until = overtaking_paid_until_[write.renews_lease ? 2 : (write.is_forwarded ? 1 : 0)];
  if (!is_light || write.work > work_max || gate.window.is_stalled(now) || paid_until > now + burst) return false;
  paid_until = std::max(paid_until, now) + interval;
  return true;
}

bool Control::advance(const port::View& view, port::Outbox& out) {
  bool any = false;
  for (bool again = true; std::exchange(again, false); any = any || again) {
    peers_changed_ = false;
    peers_wait_ = false;
    for (auto& [node, peer] : peers_) {
      if (peer.wants_mark()) send_mark(node, peer, view.now, out);
      for (Gate* gate : {&peer.link, &peer.replica}) again |= release(*gate, view, out);
      peers_wait_ |= !peer.link.empty() || !peer.replica.empty();
    }
    again |= release(disk_, view, out);
  }
  if (peers_wait_ || !idle()) start_timer(view.now, out);
  return any;
}

bool Control::release(Gate& gate, const port::View& view, port::Outbox& out) {
  bool any = false;
  while (auto waiter = gate.empty() ? std::nullopt : gate.take_next(view.now)) {
    const std::size_t first = out.effects().size();
    waiter->then({}, view, out);
    // A waiter's work fills the window before the next one is judged. A link's waiter has added its own load.
    if (gate.resource() != Resource::link) account(first, view.peers, view.now, out);
    any = true;
  }
  return any;
}

void Control::start_timer(Instant now, port::Outbox& out) {
  if (std::exchange(ticking_, true)) return;
  if (now > ticked_at_ + tick_period) lateness_ = {};
  out.arm({port::Room::flow, 0}, tick_due_ = now + tick_period);
}

void Control::on_timer(const port::View& view, port::Outbox& out) {
  ticking_ = false;
  ticked_at_ = view.now;
  lateness_ += (std::min<Duration>(view.now - tick_due_, 8 * lateness_tolerated) - lateness_) / 4;
  peers_changed_ = true;
  shed(disk_, {}, view, out);
  for (auto& [node, peer] : peers_) {
    shed(peer.link, node, view, out);
    shed(peer.replica, node, view, out);
    if (peer.replica.window.is_stalled(view.now))
      for (Waiter& waiter : peer.replica.take_requests()) waiter.then({}, view, out);
  }
}

Resource Control::cause_at(const Peer& peer, Instant now) const {
  const Window& window = peer.replica.window;
  // The window may be reserved for writes that wait for this node's commit.
  if (2 * window.in_flight() < window.load() && disk_.window.has_mark()) return Resource::disk;
  return 2 * peer.link.window.backlog_age(now) > window.backlog_age(now) ? Resource::link : Resource::replica;
}

void Control::shed(Gate& gate, NodeId peer, const port::View& view, port::Outbox& out) {
  std::vector<Waiter> late = gate.take_late(view.now);
  if (late.empty()) return;
  const Resource resource =
      gate.resource() == Resource::replica ? cause_at(peers_.at(peer), view.now) : gate.resource();
  const Result<> refusal =
      std::unexpected(refuse(late.size(), {resource, peer, view.now}, gate.retry_after(view.now), out));
  for (Waiter& waiter : late) waiter.then(refusal, view, out);
}

std::string Control::Overload::message() const {
  return fmt::format("{} is at its limit: try again", cause_of(*this).message);
}

Control::Overload Control::real_cause(Overload overload, Instant now) const {
  if (is_cpu_saturated_ || loop_delay(now) > lateness_tolerated) overload.resource = Resource::cpu;
  return overload;
}

Error Control::refuse(std::size_t count, Overload overload, Duration retry_after, port::Outbox& out) {
  overload = real_cause(overload, overload.at);
  const auto [notice, cause] = cause_of(overload);
  const bool is_new = !overload_ || overload.at >= overload_->at + overload_logged_after;
  if (is_new) out.notice(notice, port::Severity::warning, {}, fmt::format("overloaded: {} is at its limit", cause));
  overload_ = overload;
  out.count(notice, count - (is_new ? 1 : 0));
  out.count(port::NoticeKind::request_overloaded, count);
  return {ErrorCode::overloaded, overload.message(), static_cast<std::uint32_t>(retry_after / 1ms)};
}

std::optional<Control::Overload> Control::overload(Instant now) const {
  return overload_ && now < overload_->at + overload_shown_for ? overload_ : std::nullopt;
}

}  // namespace starling::flow
