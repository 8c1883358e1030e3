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

/// A node's flow control (docs/internals/overload.md). It has a gate for each resource that takes bytes:
///
/// - the disk, in bytes written;
/// - the link to each peer, in bytes sent;
/// - each peer as a replica: the same bytes, until that peer has handed them to its disk.
///
/// It learns of the work by looking at the node's effects. It holds back the messages that may wait, and refuses the
/// reads that the disk would finish too late. Modules ask it before they begin a write, and Entry asks it how long the
/// queues are. A peer of an older release answers no marks, so its gates are always open.
class Control {
 public:
  /// Of the timer, which runs only under load.
  static constexpr Duration tick_period = 20ms;

  explicit Control(NodeId self);

  /// Accounts for the effects from `first` on. Call it after each step.
  void account(std::size_t first, const port::Peers& peers, Instant now, port::Outbox& out);
  /// Returns whether advance() must follow that.
  bool may_advance() const { return !idle() || peers_changed_ || peers_wait_; }
  /// Begins the work that has become possible. Returns whether it has called any waiter.
  bool advance(const port::View& view, port::Outbox& out);
  /// Returns the answer to a read that account() has kept from the disk. The node must treat it as the disk's own.
  port::StorageAnswered take_refused_read();
  bool has_refused_read() const { return !refused_reads_.empty(); }
  void on_stored(const port::StorageAnswered& stored, Instant now);
  /// Arms the timer that refuses late work and measures the event loop, unless it is armed.
  void start_timer(Instant now, port::Outbox& out);
  void on_timer(const port::View& view, port::Outbox& out);
  void on_message(NodeId from, const wire::FlowMark& mark, Instant now, port::Outbox& out);
  void on_message(NodeId from, const wire::FlowAck& ack, Instant now);
  void on_peer_lost(NodeId peer);
  /// Call it about once a second.
  void poll(const port::View& view, port::Outbox& out);

  Gate& disk() { return disk_; }
  /// Returns null for a node that is not measured, such as this one.
  Gate* replica(NodeId peer);

  struct Write {
    std::uint64_t work{};
    Instant arrived;  ///< when this node began the request
    Instant deadline;
    bool renews_lease{};
    bool is_forwarded{};  ///< it has passed the Entry of another node
  };
  /// Returns whether a write may begin: the disk has space, and `suffice` holds for the bits of the `replicas` that
  /// have space. Otherwise the write waits at a gate, with the Waiter::then that `make_callback` returns. It must ask
  /// again when its turn comes, since that also happens when a replica hangs or is lost.
  bool admit_write(const Write& write, std::span<const NodeId> replicas, const auto& suffice, const auto& make_callback,
                   const port::View& view);
  Reservation reserve(std::span<const NodeId> replicas, std::uint64_t work);
  /// Reserves the disk for a write that first needs a round trip to the replicas. The longer that takes, the less it
  /// reserves: the disk does other work meanwhile.
  Reservation reserve_disk(std::span<const NodeId> replicas, std::uint64_t work);

  /// These act as the functions of Peer, and return false for a node that is not measured.
  bool lags(NodeId peer, Instant now) const { return ask(peer, &Peer::lags, now); }
  bool hangs(NodeId peer, Instant now) const { return ask(peer, &Peer::hangs, now); }
  bool is_congested(NodeId peer, Instant now) const { return ask(peer, &Peer::is_congested, now); }
  bool is_saturated(NodeId peer, Instant now) const { return ask(peer, &Peer::is_saturated, now); }
  /// Returns the node whose link has the most bytes under way, if that link has a queue. Latencies alone would send all
  /// reads over one link, and a round trip later over another.
  NodeId busiest_link(std::span<const NodeId> nodes, Instant now) const;
  /// Returns whether this node's disk has so many reads that another replica should be asked first.
  bool has_read_backlog(Instant now) const { return gets_.exceeds(300ms, now); }
  /// Returns how much longer than usual a read should wait before it hedges, since that adds to an overload.
  Duration hedge_backoff(std::span<const NodeId> replicas, Instant now) const;
  /// Returns the part of that which applies to all reads.
  Duration hedge_delay() const { return hedge_delay_; }
  /// Records whether requests wait at the node's Entry. Background work and hedged reads then yield to them.
  void set_load(Window::Load load, Duration hedge_delay);
  /// Returns whether any link has lately been slow. If not, no link is saturated.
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

  struct Queue {
    Duration delay{};
    Resource resource{};
    NodeId peer{};
  };
  /// The longest queues of disks and links that requests have to pass. Those of one slow replica do not count, nor
  /// those of a resource that hangs, because less load would not shorten them.
  struct Queues {
    Queue of_reads{};
    Queue of_writes{};
    Queue of_slowest_link{};  ///< writes can do without it, but reads may have chosen it
    Duration round_trip{};    ///< to a typical peer
    Duration commit{};        ///< the wait for this node's disk if that has no queue
    bool has_closed_gate{};   ///< writes wait there
    bool has_hung_peer{};
  };
  Queues queues(Instant now) const;
  /// Returns how late the event loop is. That is known only while the timer runs.
  Duration loop_delay(Instant now) const {
    return ticking_ ? std::max(lateness_, now - tick_due_) : now == ticked_at_ ? lateness_ : Duration();
  }

  struct Overload {
    Resource resource{};
    NodeId peer{};  ///< of a link or a replica, if it is known
    Instant at{};

    /// Returns the message of a refusal.
    std::string message() const;
  };
  bool is_cpu_saturated() const { return is_cpu_saturated_; }
  void set_cpu_saturated(bool is_saturated) { is_cpu_saturated_ = is_saturated; }
  /// Returns the CPU in place of a resource that only looks slow because of it.
  Overload real_cause(Overload overload, Instant now) const;
  /// Records that so many requests are refused, and returns their error.
  Error refuse(std::size_t count, Overload overload, Duration retry_after, port::Outbox& out);
  /// Returns the cause of the last refusal of a request, if that was in the last ten seconds.
  std::optional<Overload> overload(Instant now) const;
  bool idle() const { return disk_.empty(); }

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
  Gate* closed_gate(std::span<const NodeId> replicas, const auto& suffice, const port::View& view);
  bool may_overtake(const Write& write, const Gate& gate, Instant now);
  void send_mark(NodeId to, Peer& peer, Instant now, port::Outbox& out);
  void add_load(NodeId to, Peer& peer, std::uint64_t work, Instant now, port::Outbox& out);
  bool release(Gate& gate, const port::View& view, port::Outbox& out);
  /// Returns why writes wait at the peer's gate as a replica.
  Resource cause_at(const Peer& peer, Instant now) const;
  void shed(Gate& gate, NodeId peer, const port::View& view, port::Outbox& out);
  bool has_disk_backlog(Instant now) const { return disk_.has_background() && !disk_.window.is_stalled(now); }

  NodeId self_;
  Gate disk_;
  ReadBacklog gets_;
  ReadBacklog scans_;
  std::vector<port::StorageAnswered> refused_reads_;
  std::map<NodeId, Peer> peers_;  ///< never erased: reservations refer to them
  bool peers_changed_{};          ///< since the last advance(), the gate of a peer may have opened or got a waiter
  bool peers_wait_{};             ///< it then had waiters
  std::deque<DiskMark> disk_marks_;
  std::optional<port::Ticket> last_store_;  ///< while it is under way
  std::uint64_t last_mark_{};
  bool ticking_{};
  Instant tick_due_;
  Instant ticked_at_;
  Duration lateness_{};  ///< of that timer, smoothed
  std::optional<Overload> overload_;
  Instant slow_link_until_;
  Duration hedge_delay_{};
  bool has_waiting_requests_{};
  bool is_cpu_saturated_{};
  std::array<Instant, 3> overtaking_paid_until_;  ///< by the writes of own clients, of others, and by renewals
};

bool Control::admit_write(const Write& write, std::span<const NodeId> replicas, const auto& suffice,
                          const auto& make_callback, const port::View& view) {
  Gate* gate = closed_gate(replicas, suffice, view);
  if (gate == nullptr || may_overtake(write, *gate, view.now)) return true;
  gate->hold_request({write.work, make_callback(), {}, write.arrived, write.deadline});
  peers_changed_ = true;
  return false;
}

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

/// Returns how much longer than usual any step should wait before it is repeated at another node.
inline Duration hedge_backoff(const port::View& view) {
  return view.flow != nullptr ? view.flow->hedge_delay() : Duration();
}

/// Acts as Control::is_overdue(), or goes by the time alone if there is no flow control or no link.
inline bool is_overdue(const port::View& view, NodeId peer, Instant asked, Duration timeout, port::Outbox& out) {
  if (view.flow == nullptr || !view.peers.reachable(peer)) return view.now >= asked + timeout;
  return view.flow->is_overdue(peer, asked, timeout, view.now, out);
}

}  // namespace starling::flow
