#include "flow/control.hpp"

#include <fmt/format.h>

#include "base/ensure.hpp"
#include "base/planted.hpp"

namespace starling::flow {
namespace {

constexpr std::uint64_t KiB = 1024;
constexpr Window::Limits loop_limits{.min = 8, .initial = 256, .max = 16'384, .delay = 25ms, .base_max = 25ms};
constexpr Window::Limits disk_limits{.min = 32 * KiB, .initial = 256 * KiB, .max = 12 * KiB * KiB, .delay = 50ms};

/// How soon late work is refused. The timer runs only while something waits.
constexpr Duration shed_period = 20ms;
/// The other timers are the marks of the event loop.
constexpr port::Ticket shed_timer{port::Room::flow, 0};
constexpr Duration probe_period = 50ms;
constexpr Duration slow_link_period = 10s;
constexpr Duration overload_shown_for = 10s;
constexpr Duration overload_logged_after = 1min;  ///< without a refusal

struct Cause {
  port::NoticeKind notice;
  const char* message;
};

Cause cause_of(Resource resource) {
  using enum port::NoticeKind;
  switch (resource) {
    case Resource::cpu: return {shed_for_cpu, "the CPU of the coordinating node"};
    case Resource::disk: return {shed_for_disk, "the disk of the coordinating node"};
    case Resource::link: return {shed_for_link, "the link to a replica"};
    case Resource::key: return {shed_for_key, "one atomic key"};
    case Resource::replica: break;
  }
  return {shed_for_replica, "the disk of another replica"};
}

bool serves_requests(port::Ticket ticket) {
  return ticket.room == port::Room::coordinator || ticket.room == port::Room::replica ||
         ticket.room == port::Room::atomic;
}

}  // namespace

Control::Control(NodeId self) : self_(self), loop_(Resource::cpu, loop_limits), disk_(Resource::disk, disk_limits) {}

// --- Measuring ---

void Control::on_request(Instant now, port::Outbox& out) {
  loop_.window.on_sent(1);
  mark_loop(now, out);
}

void Control::mark_loop(Instant now, port::Outbox& out) {
  if (!loop_.window.wants_mark()) return;
  loop_.window.mark(++last_mark_, now);
  out.arm({port::Room::flow, last_mark_}, now);  // it elapses when the loop has done all that is ready now
}

void Control::account(std::size_t first, const port::Peers& peers, Instant now, port::Outbox& out) {
  auto& effects = out.effects();
  for (std::size_t index = first; index < effects.size(); ++index) {
    const auto* store = std::get_if<port::Store>(&effects[index]);
    auto* send = std::get_if<port::SendMessage>(&effects[index]);
    const bool is_taken =
        store != nullptr ? account(*store, now, out) : send != nullptr && account(*send, peers, now, out);
    if (is_taken) effects.erase(effects.begin() + static_cast<std::ptrdiff_t>(index--));
  }
}

bool Control::account(const port::Store& store, Instant now, port::Outbox& out) {
  const bool is_scan = std::holds_alternative<storage::Scan>(store.command);
  if (is_scan || std::holds_alternative<storage::Get>(store.command)) {
    ReadBacklog& backlog = is_scan ? scans_ : gets_;
    const port::Ticket ticket = store.ticket;  // a refusal's notice moves the effects
    // A prepare's round has passed admit_read() at its proposer.
    const bool is_refused = backlog.is_too_long(now, ticket.room == port::Room::atomic ? 2 : 1) &&
                            serves_requests(ticket) && !planted(Bug::reads_not_limited);
    if (is_refused)
      refused_reads_.push_back({ticket, std::unexpected(refuse_read(backlog, now, out))});
    else
      backlog.on_submitted(ticket, now, last_store_);
    return is_refused;
  }
  const std::uint64_t work = work_of(store.command);
  if (work == 0) return false;
  disk_.window.on_sent(work);
  last_store_ = store.ticket;
  if (disk_.window.has_mark() && !disk_.window.wants_mark()) return false;
  disk_.window.mark(++last_mark_, now);
  disk_marks_.push_back({store.ticket, last_mark_});
  return false;
}

port::StorageAnswered Control::take_refused_read() {
  ensure(has_refused_read(), "a refused read is answered once");
  port::StorageAnswered refusal = std::move(refused_reads_.back());
  refused_reads_.pop_back();
  return refusal;
}

void Control::on_stored(const port::StorageAnswered& stored, Instant now) {
  const auto& [ticket, answer] = stored;
  if (!answer) {
    // A read that account() has refused was never counted.
    if (answer.error().code == ErrorCode::overloaded) return;
    gets_.on_answered(ticket, now);
    scans_.on_answered(ticket, now);
  } else if (std::holds_alternative<storage::GetAnswer>(*answer)) {
    return gets_.on_answered(ticket, now);
  } else if (std::holds_alternative<storage::ScanAnswer>(*answer)) {
    return scans_.on_answered(ticket, now);
  } else if (std::holds_alternative<storage::UnsyncedPut>(*answer)) {
    return;
  }
  gets_.on_written(ticket, now);
  scans_.on_written(ticket, now);
  const auto is_answered = [&](const DiskMark& mark) { return mark.ticket == ticket && !mark.done; };
  const auto mark = std::ranges::find_if(disk_marks_, is_answered);
  if (mark != disk_marks_.end()) mark->done = true;  // small writes overtake large ones
  for (; !disk_marks_.empty() && disk_marks_.front().done; disk_marks_.pop_front())
    disk_.window.on_reached(disk_marks_.front().number, now);
  if (last_store_ == ticket) last_store_.reset();
  if (!last_store_ && disk_marks_.empty()) disk_.window.on_drained();
}

bool Control::account(port::SendMessage& send, const port::Peers& peers, Instant now, port::Outbox& out) {
  const std::uint64_t work = work_of(send.message);
  if (work == 0) return false;
  const NodeId to = send.to;
  Peer& peer = peers_[to];
  peer.measured = peer.measured || peers.supports(to, ring::Feature::flow_marks);
  if (!peer.measured) return false;

  // Only background data and replies with a deadline wait here. Other messages belong to work that is already admitted,
  // and could not be refused without effect.
  const bool background = is_background(send.message);
  const bool is_reply = !background && send.deadline != Instant() && !planted(Bug::replies_not_limited);
  const bool may_pass = background ? peer.link.admit_background(work, now) : !is_reply || peer.link.admits_request(now);
  if (may_pass) {
    add_load(to, peer, work, now, out);
    return false;
  }
  const Instant deadline = send.deadline;
  Waiter waiter{work, nullptr, to};
  waiter.then = [this, &peer, to, work, message = std::move(send.message)](
                    const Result<>& turn, const port::View& later, port::Outbox& effects) mutable {
    if (!turn) return refuse_in_place_of(to, message, turn.error(), effects);
    effects.send(to, std::move(message));
    peer.busy_at = later.now;
    add_load(to, peer, work, later.now, effects);
  };
  if (is_reply)
    peer.link.hold_request(std::move(waiter), now, deadline, now);
  else
    peer.link.hold_background(std::move(waiter));
  peers_changed_ = true;
  return true;
}

void Control::add_load(NodeId to, Peer& peer, std::uint64_t work, Instant now, port::Outbox& out) {
  Window& link = peer.link.window;
  link.on_sent(work);
  peer.replica.window.on_sent(work);
  const bool is_outdated = !link.has_mark() && (link.done() == 0 || now >= link.marked_at() + Peer::mark_period);
  // Requests for reads are small, and would fill a narrow link long before they fill its initial window.
  const bool is_busy = link.unmarked() >= 4 * KiB && now >= link.marked_at() + probe_period;
  if (peer.wants_mark() || is_outdated || is_busy) send_mark(to, peer, now, out);
}

void Control::send_mark(NodeId to, Peer& peer, Instant now, port::Outbox& out) {
  peer.mark(++last_mark_, now);
  if (peer.link.window.backlog_age(now) >= Peer::limits.delay) slow_link_until_ = now + slow_link_period;
  out.send(to, wire::FlowMark{last_mark_});
}

void Control::on_message(NodeId from, const wire::FlowMark& mark, Instant now, port::Outbox& out) {
  const Peer* peer = find(from);
  // The first acknowledgement frees the sender's link. Its window for this replica stays full until the disk has space,
  // so the backlog forms at the sender's gate, where writes can still be refused.
  const bool stored = disk_.admits_replication(now);
  out.send(from, wire::FlowAck{mark.number, stored, has_disk_backlog(now) || (peer != nullptr && !peer->link.empty())});
  if (stored) return;
  const auto acknowledge = [from, mark](const Result<>& turn, const port::View&, port::Outbox& effects) {
    if (turn) effects.send(from, wire::FlowAck{mark.number, true});
  };
  disk_.hold_replication({0, acknowledge, from}, now + 1min);
}

void Control::on_message(NodeId from, const wire::FlowAck& ack, Instant now) {
  const auto found = peers_.find(from);
  if (found == peers_.end()) return;
  if (found->second.on_ack(ack, now) >= Peer::limits.delay) slow_link_until_ = now + slow_link_period;
  peers_changed_ = true;
}

void Control::on_peer_lost(NodeId node) {
  disk_.drop_from(node);
  const auto found = peers_.find(node);
  if (found == peers_.end()) return;
  found->second.reset();
  peers_changed_ = true;
}

void Control::poll(const port::View& view, port::Outbox& out) {
  loop_.window.poll(view.now);
  disk_.window.poll(view.now);
  for (auto& [node, peer] : peers_) {
    const bool measured = view.peers.supports(node, ring::Feature::flow_marks);
    if (std::exchange(peer.measured, measured) && !measured) on_peer_lost(node);
    peer.link.window.poll(view.now);
    peer.replica.window.poll(view.now);
    // A mark can be lost with a connection that was replaced.
    if (hangs(node, view.now) && view.peers.reachable(node) &&
        view.now >= peer.link.window.marked_at() + Peer::mark_period)
      send_mark(node, peer, view.now, out);
  }
  peers_changed_ = true;
}

// --- Releasing and refusing ---

void Control::hold(Gate& gate, Waiter waiter, Instant arrived, Instant deadline, Instant now) {
  gate.hold_request(std::move(waiter), arrived, deadline, now);
  peers_changed_ = true;
}

bool Control::advance(const port::View& view, port::Outbox& out) {
  bool any = false;
  bool waits = false;
  for (bool again = true; std::exchange(again, false); any = any || again) {
    peers_changed_ = false;
    waits = false;
    for (auto& [node, peer] : peers_) {
      if (peer.wants_mark()) send_mark(node, peer, view.now, out);
      for (Gate* gate : {&peer.link, &peer.replica}) again |= release(*gate, view, out);
      waits |= !peer.link.empty() || !peer.replica.empty();
    }
    for (Gate* gate : {&disk_, &loop_}) again |= release(*gate, view, out);
  }
  if ((waits || !idle()) && !std::exchange(ticking_, true)) out.arm(shed_timer, tick_due_ = view.now + shed_period);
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

void Control::on_timer(port::Ticket ticket, const port::View& view, port::Outbox& out) {
  if (ticket != shed_timer) loop_.window.on_reached(ticket.number, view.now);
  mark_loop(view.now, out);
  if (ticket != shed_timer) return;
  ticking_ = false;
  lateness_ += (std::min<Duration>(view.now - tick_due_, 4 * loop_limits.delay) - lateness_) / 8;
  peers_changed_ = true;
  shed(loop_, {}, view, out);
  shed(disk_, {}, view, out);
  for (auto& [node, peer] : peers_) {
    shed(peer.link, node, view, out);
    shed(peer.replica, node, view, out);
    if (peer.replica.window.is_stalled(view.now))
      for (Waiter& waiter : peer.replica.take_requests()) waiter.then({}, view, out);
  }
}

void Control::shed(Gate& gate, NodeId peer, const port::View& view, port::Outbox& out) {
  std::vector<Waiter> late = gate.take_late(view.now);
  if (late.empty()) return;
  Resource resource = gate.resource();
  if (resource == Resource::replica && 2 * gate.window.in_flight() < gate.window.load() && disk_.window.has_mark())
    resource = Resource::disk;  // the window is reserved for writes that wait for this node's commit
  if (resource == Resource::replica &&
      2 * peers_.at(peer).link.window.backlog_age(view.now) > gate.window.backlog_age(view.now))
    resource = Resource::link;
  const Result<> refusal =
      std::unexpected(refuse(late.size(), {resource, peer, view.now}, gate.retry_after(view.now), out));
  for (Waiter& waiter : late) waiter.then(refusal, view, out);
}

Result<> Control::admit_read(Instant now, port::Outbox& out) {
  if (!gets_.is_too_long(now) || planted(Bug::reads_not_limited)) return {};
  return std::unexpected(refuse_read(gets_, now, out));
}

Result<> Control::admit_read(std::span<const NodeId> nodes, std::size_t needed, const port::View& view,
                             port::Outbox& out) {
  if (!has_slow_link(view.now)) return {};
  const auto saturated = std::ranges::find_if(nodes, [&](NodeId node) { return is_saturated(node, view.now); });
  const auto can_answer = [&](NodeId node) { return view.peers.reachable(node) && !is_saturated(node, view.now); };
  if (saturated == nodes.end() || std::cmp_greater_equal(std::ranges::count_if(nodes, can_answer), needed)) return {};
  // A single silent peer may have hung, and the read will then go to another.
  if (nodes.size() == 1 && ask(*saturated, &Peer::queue_delay, view.now) < Peer::limits.delay) return {};
  return std::unexpected(refuse(1, {Resource::link, *saturated, view.now}, Peer::lag_max / 2, out));
}

Error Control::refuse_read(const ReadBacklog& backlog, Instant now, port::Outbox& out) {
  return refuse(1, {Resource::disk, {}, now}, std::min<Duration>(backlog.delay(now) / 2, 1s), out);
}

Error Control::refuse(std::size_t count, Overload overload, Duration retry_after, port::Outbox& out) {
  // A late event loop makes every resource look slow.
  if (!loop_.empty() || lateness_ > loop_limits.delay) overload.resource = Resource::cpu;
  const auto [notice, cause] = cause_of(overload.resource);
  const bool is_new = !overload_ || overload.at >= overload_->at + overload_logged_after;
  if (is_new) out.notice(notice, port::Severity::warning, {}, fmt::format("overloaded: {} is at its limit", cause));
  overload_ = overload;
  out.count(notice, count - (is_new ? 1 : 0));
  out.count(port::NoticeKind::request_overloaded, count);
  return {ErrorCode::overloaded, fmt::format("{} is at its limit: try again", cause),
          static_cast<std::uint32_t>(retry_after / 1ms)};
}

// --- Questions ---

const Peer* Control::find(NodeId peer) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && found->second.measured ? &found->second : nullptr;
}

Gate* Control::replica(NodeId peer) {
  const auto found = peers_.find(peer);
  return found != peers_.end() && found->second.measured ? &found->second.replica : nullptr;
}

Duration Control::hedge_backoff(std::span<const NodeId> replicas, Instant now) const {
  Duration shortest = Peer::lag_max;
  for (const NodeId node : replicas)
    if (node != self_) shortest = std::min(shortest, ask(node, &Peer::queue_delay, now));
  return shortest < Peer::limits.delay ? Duration() : Peer::lag_max + shortest;
}

void Control::probe(NodeId node, Instant now, port::Outbox& out) {
  if (Gate* gate = replica(node);
      gate != nullptr && !gate->window.has_mark() && now >= gate->window.marked_at() + probe_period)
    send_mark(node, peers_.at(node), now, out);
}

Duration Control::round_trip(NodeId node) const {
  const Peer* peer = find(node);
  return peer != nullptr ? peer->link.window.base() : Duration();
}

std::optional<std::uint64_t> Control::background_window(NodeId node) const {
  const Peer* peer = find(node);
  if (peer == nullptr || planted(Bug::page_asked_twice)) return std::nullopt;
  return peer->link.window.background_size();
}

bool Control::is_overdue(NodeId node, Instant asked, Duration timeout, Instant now, port::Outbox& out) {
  if (find(node) == nullptr || planted(Bug::page_asked_twice)) return now >= asked + timeout;
  Peer& peer = peers_.at(node);
  if (!peer.link.empty() || has_disk_backlog(now)) peer.busy_at = now;
  const Instant deadline = std::max(asked, peer.busy_at) + timeout;
  if (now >= deadline && peer.heard_to() < deadline && !peer.link.window.has_mark()) send_mark(node, peer, now, out);
  // A connection keeps its order, so an answered mark proves that the message no longer waits in the link.
  return peer.heard_to() >= deadline;
}

std::optional<Control::Overload> Control::overload(Instant now) const {
  return overload_ && now < overload_->at + overload_shown_for ? overload_ : std::nullopt;
}

}  // namespace starling::flow
