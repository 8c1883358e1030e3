#pragma once

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <optional>
#include <span>

#include "flow/gate.hpp"
#include "flow/peer.hpp"
#include "flow/read_backlog.hpp"
#include "flow/work.hpp"
#include "port/event.hpp"

namespace starling::flow {

/// Holds space in some windows for a write that is admitted, until its bytes are sent.
class Reservation {
 public:
  Reservation() = default;
  explicit Reservation(std::uint64_t work) : work_(work) {}
  Reservation(Reservation&& other) noexcept { *this = std::move(other); }
  Reservation& operator=(Reservation&& other) noexcept;
  ~Reservation() { release(); }

  void add(Window& window);
  void release();

 private:
  std::uint64_t work_{};
  std::size_t count_{};
  std::array<Window*, 4> windows_{};  ///< with more replicas, those that are left out fill together with these
};

/// A node's flow control (docs/internals/overload.md). It has a gate for each resource:
///
/// - the event loop, in requests;
/// - the disk, in bytes written;
/// - the link to each peer, in bytes sent;
/// - each peer as a replica: the same bytes, until that peer has handed them to its disk.
///
/// It learns of the work by looking at the node's effects. It holds back the messages that may wait, and refuses the
/// reads that would wait too long for the disk. Modules ask it before they begin a write. A peer of an older release
/// answers no marks, so its gates are always open.
class Control {
 public:
  explicit Control(NodeId self);

  /// Accounts for the effects from `first` on. Call it after each step.
  void account(std::size_t first, const port::Peers& peers, Instant now, port::Outbox& out);
  /// Returns whether advance() must follow that.
  bool may_advance() const { return !idle() || peers_changed_ || ticking_; }
  /// Begins the work that has become possible. Returns whether it has called any waiter.
  bool advance(const port::View& view, port::Outbox& out);
  /// Returns the answer to a read that account() has kept from the disk. The node must treat it as the disk's own.
  port::StorageAnswered take_refused_read();
  bool has_refused_read() const { return !refused_reads_.empty(); }
  void on_stored(const port::StorageAnswered& stored, Instant now);
  void on_timer(port::Ticket ticket, const port::View& view, port::Outbox& out);
  void on_message(NodeId from, const wire::FlowMark& mark, Instant now, port::Outbox& out);
  void on_message(NodeId from, const wire::FlowAck& ack, Instant now);
  void on_peer_lost(NodeId peer);
  /// Call it about once a second.
  void poll(const port::View& view, port::Outbox& out);

  Gate& loop() { return loop_; }
  Gate& disk() { return disk_; }
  /// Returns null for a node that is not measured, such as this one.
  Gate* replica(NodeId peer);
  /// Acts as Gate::hold_request(). The waiters at a replica's gate are also called when that replica hangs or is lost,
  /// so that they can choose again.
  void hold(Gate& gate, Waiter waiter, Instant arrived, Instant deadline, Instant now);

  /// Records that the event loop begins a client's request.
  void on_request(Instant now, port::Outbox& out);

  /// Fails with `overloaded` if the disk has too many reads for a request that needs this node's own row.
  Result<> admit_read(Instant now, port::Outbox& out);
  /// Fails with `overloaded` if a read needs so many of these nodes, and the links to the others are saturated.
  Result<> admit_read(std::span<const NodeId> nodes, std::size_t needed, const port::View& view, port::Outbox& out);
  /// Returns the gate at which a write has to wait, or null. Replicas without space count only while the others are
  /// too few: `suffice` gets a bit for each of `replicas` that could take the write.
  Gate* closed_gate(std::span<const NodeId> replicas, const auto& suffice, const port::View& view);
  Reservation reserve(std::span<const NodeId> replicas, std::uint64_t work);
  /// Reserves the disk for a write that first needs a round trip to the replicas. The longer that takes, the less it
  /// reserves: the disk does other work meanwhile.
  Reservation reserve_disk(std::span<const NodeId> replicas, std::uint64_t work);

  /// These act as the functions of Peer, and return false for a node that is not measured.
  bool lags(NodeId peer, Instant now) const { return ask(peer, &Peer::lags, now); }
  bool hangs(NodeId peer, Instant now) const { return ask(peer, &Peer::hangs, now); }
  bool is_congested(NodeId peer, Instant now) const { return ask(peer, &Peer::is_congested, now); }
  bool is_saturated(NodeId peer, Instant now) const { return ask(peer, &Peer::is_saturated, now); }
  /// Returns zero unless the links to all these replicas have queues, where a hedged read would only add to the load.
  Duration hedge_backoff(std::span<const NodeId> replicas, Instant now) const;
  /// Returns whether any link has lately been slow. If not, reads need not ask the last two questions.
  bool has_slow_link(Instant now) const { return now < slow_link_until_; }
  /// Sends a mark unless one is under way, so that hangs() can tell soon.
  void probe(NodeId peer, Instant now, port::Outbox& out);
  /// Returns the round trip to the peer, or zero if it is unknown.
  Duration round_trip(NodeId peer) const;
  /// Returns how many bytes of background data may be under way to the peer, if that is known.
  std::optional<std::uint64_t> background_window(NodeId peer) const;
  /// Returns whether a message that was sent at `asked` has timed out. The timeout counts only time in which neither
  /// node has background data waiting, and the link must have carried a mark after it. Ask again soon after a `false`.
  bool is_overdue(NodeId peer, Instant asked, Duration timeout, Instant now, port::Outbox& out);

  struct Overload {
    Resource resource{};
    NodeId peer;  ///< of a link or a replica
    Instant at;
  };
  /// Records that so many requests are refused, and returns their error.
  Error refuse(std::size_t count, Overload overload, Duration retry_after, port::Outbox& out);
  /// Returns the cause of the last refusal of a request, if that was in the last ten seconds.
  std::optional<Overload> overload(Instant now) const;
  bool idle() const { return loop_.empty() && disk_.empty(); }

 private:
  struct DiskMark {
    port::Ticket ticket;
    std::uint64_t number{};
    bool done{};
  };

  const Peer* find(NodeId peer) const;
  template <class Answer>
  Answer ask(NodeId node, Answer (Peer::*question)(Instant) const, Instant now) const {
    const Peer* peer = find(node);
    return peer != nullptr ? (peer->*question)(now) : Answer();
  }
  /// These return whether they have taken the effect.
  bool account(const port::Store& store, Instant now, port::Outbox& out);
  bool account(port::SendMessage& send, const port::Peers& peers, Instant now, port::Outbox& out);
  void mark_loop(Instant now, port::Outbox& out);
  void send_mark(NodeId to, Peer& peer, Instant now, port::Outbox& out);
  void add_load(NodeId to, Peer& peer, std::uint64_t work, Instant now, port::Outbox& out);
  bool release(Gate& gate, const port::View& view, port::Outbox& out);
  void shed(Gate& gate, NodeId peer, const port::View& view, port::Outbox& out);
  Error refuse_read(const ReadBacklog& backlog, Instant now, port::Outbox& out);
  bool has_disk_backlog(Instant now) const { return disk_.has_background() && !disk_.window.is_stalled(now); }

  NodeId self_;
  Gate loop_;
  Gate disk_;
  ReadBacklog gets_;
  ReadBacklog scans_;
  std::vector<port::StorageAnswered> refused_reads_;
  std::map<NodeId, Peer> peers_;  ///< never erased: reservations refer to them
  bool peers_changed_{};          ///< since the last advance(), the gate of a peer may have opened or got a waiter
  std::deque<DiskMark> disk_marks_;
  std::optional<port::Ticket> last_store_;  ///< while it is under way
  std::uint64_t last_mark_{};
  bool ticking_{};
  Instant tick_due_;
  Duration lateness_{};  ///< of that timer, smoothed
  std::optional<Overload> overload_;
  Instant slow_link_until_;
};

Gate* Control::closed_gate(std::span<const NodeId> replicas, const auto& suffice, const port::View& view) {
  if (!disk_.admits_request(view.now)) return &disk_;
  std::uint32_t open = 0;
  Gate* nearest = nullptr;
  const auto distance = [&](const Gate& gate) {
    return std::pair(gate.window.is_stalled(view.now), gate.window.load() * 1024 / gate.window.size());
  };
  for (std::size_t place = 0; place < replicas.size(); ++place) {
    Gate* gate = replica(replicas[place]);
    if (gate == nullptr || gate->admits_request(view.now))
      open |= 1U << place;
    else if (view.peers.reachable(replicas[place]) && (nearest == nullptr || distance(*gate) < distance(*nearest)))
      nearest = gate;
  }
  if (nearest == nullptr) return nullptr;
  for (std::size_t place = 0; place < replicas.size(); ++place)
    if (replicas[place] != self_ && !view.peers.reachable(replicas[place])) open &= ~(1U << place);
  return suffice(open) ? nullptr : nearest;
}

inline constexpr std::uint32_t stretch_max = 16;

/// Returns how many times as much background work as on a local network should be under way to cover the round trip
/// to the peer.
inline std::uint32_t stretch(const port::View& view, NodeId peer) {
  const Duration round_trip = view.flow != nullptr ? view.flow->round_trip(peer) : Duration();
  return static_cast<std::uint32_t>(std::clamp<Duration::rep>(round_trip / 10ms, 1, stretch_max));
}

/// Acts as Control::is_overdue(), or goes by the time alone if there is no flow control or no link.
inline bool is_overdue(const port::View& view, NodeId peer, Instant asked, Duration timeout, port::Outbox& out) {
  if (view.flow == nullptr || !view.peers.reachable(peer)) return view.now >= asked + timeout;
  return view.flow->is_overdue(peer, asked, timeout, view.now, out);
}

}  // namespace starling::flow
