#include "flow/control.hpp"

#include "base/ensure.hpp"
#include "base/planted.hpp"

namespace starling::flow {
namespace {

constexpr std::uint64_t KiB = 1024;
constexpr Window::Limits disk_limits{
    .min = 32 * KiB, .initial = 256 * KiB, .max = 12 * KiB * KiB, .delay = 50ms, .works_in_batches = true};

/// The time of a read that states no deadline.
constexpr Duration read_timeout = 2s;
constexpr Duration probe_period = 50ms;
constexpr Duration slow_link_period = 10s;

bool serves_requests(port::Ticket ticket) {
  return ticket.room == port::Room::coordinator || ticket.room == port::Room::replica ||
         ticket.room == port::Room::atomic;
}

}  // namespace

Control::Control(NodeId self) : self_(self), disk_(Resource::disk, disk_limits) {}

// --- Measuring ---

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
  if (is_scan || std::holds_alternative<storage::Get>(store.command) ||
      std::holds_alternative<storage::GetDigest>(store.command)) {
    ReadBacklog& backlog = is_scan ? scans_ : gets_;
    const port::Ticket ticket = store.ticket;  // a refusal's notice moves the effects
    const Duration left = store.deadline == Instant() ? read_timeout : store.deadline - now;
    const bool is_refused = backlog.exceeds(left * 3 / 4, now) && serves_requests(ticket);
    if (is_refused) {
      const Duration retry_after = std::min<Duration>(backlog.delay(now) / 2, 1s);
      refused_reads_.push_back({ticket, std::unexpected(refuse(1, {Resource::disk, {}, now}, retry_after, out))});
    } else if (!planted(Bug::reads_not_limited)) {
      backlog.on_submitted(ticket, now, last_store_);
    }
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
  } else if (std::holds_alternative<storage::GetAnswer>(*answer) ||
             std::holds_alternative<storage::DigestAnswer>(*answer)) {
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
  Waiter waiter{work, nullptr, to, now, send.deadline};
  waiter.then = [this, &peer, to, work, message = std::move(send.message)](
                    const Result<>& turn, const port::View& later, port::Outbox& effects) mutable {
    if (!turn) return refuse_in_place_of(to, message, turn.error(), effects);
    effects.send(to, std::move(message));
    peer.busy_at = later.now;
    add_load(to, peer, work, later.now, effects);
  };
  if (is_reply)
    peer.link.hold_request(std::move(waiter));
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

void Control::set_load(Window::Load load, Duration hedge_delay) {
  has_waiting_requests_ = load != Window::Load::light;
  hedge_delay_ = hedge_delay;
  for (auto& [node, peer] : peers_) {
    peer.link.has_demand = has_waiting_requests_;
    peer.link.window.set_load(load);
  }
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

Control::Queues Control::queues(Instant now) const {
  const auto keep_longer = [](Queue& queue, const Queue& other) { queue = other.delay > queue.delay ? other : queue; };
  Queues queues{.commit = 2 * disk_.window.batch_time(), .has_closed_gate = disk_.has_requests()};
  keep_longer(queues.of_reads, {std::max(gets_.delay(now), scans_.delay(now)), Resource::disk});
  if (!disk_.window.is_stalled(now))
    keep_longer(queues.of_writes,
                {std::max(disk_.delay(now) - queues.commit, disk_.window.excess_delay(now)), Resource::disk});
  std::vector<Queue> links;
  std::vector<Duration> round_trips;
  for (const auto& [node, peer] : peers_) {
    queues.has_hung_peer |= peer.hangs(now);
    if (!peer.measured || now > peer.link.window.marked_at() + 2 * Peer::mark_period) continue;
    round_trips.push_back(peer.link.window.base());
    if (!peer.link.window.is_stalled(now)) links.push_back({peer.link_delay(now), Resource::link, node});
    if (peer.hangs(now)) continue;
    keep_longer(queues.of_writes, {peer.replica.delay(now) - queues.commit, cause_at(peer, now), node});
    queues.has_closed_gate |= peer.replica.has_requests();
  }
  std::ranges::stable_sort(links, {}, &Queue::delay);
  std::ranges::sort(round_trips);
  if (!links.empty() && !planted(Bug::small_reads_not_limited)) {
    keep_longer(queues.of_reads, links[(links.size() - 1) / 2]);
    queues.of_slowest_link = links.back();
  }
  if (!round_trips.empty()) queues.round_trip = round_trips[round_trips.size() / 2];
  keep_longer(queues.of_writes, queues.of_reads);
  return queues;
}

NodeId Control::busiest_link(std::span<const NodeId> nodes, Instant now) const {
  const NodeId busiest = std::ranges::max(nodes, {}, [&](NodeId node) {
    const Peer* peer = find(node);
    return peer != nullptr ? peer->link.window.in_flight() : 0;
  });
  return ask(busiest, &Peer::link_delay, now) >= Peer::limits.delay / 2 ? busiest : NodeId{};
}

Duration Control::hedge_backoff(std::span<const NodeId> replicas, Instant now) const {
  if (!has_slow_link(now)) return hedge_delay_;
  Duration shortest = Peer::lag_max;
  for (const NodeId node : replicas)
    if (node != self_) shortest = std::min(shortest, ask(node, &Peer::queue_delay, now));
  return std::max(hedge_delay_, shortest < Peer::limits.delay ? Duration() : Peer::lag_max + shortest);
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

}  // namespace starling::flow
