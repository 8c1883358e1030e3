#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <variant>

#include "port/outbox.hpp"
#include "port/tickets.hpp"
#include "ring/ring.hpp"

namespace starling::node {

/// Paces large transfers to protect the latency of small requests.
///
/// A chunk costs as much as a hundred small values. While this node serves small requests:
///
/// - Its clients' chunks start at even intervals, at a share of the rate if peers send chunks too.
/// - Members use separate wall-clock slots. Clock skew only makes slots overlap.
/// - Replicas store a chunk in sequence, so a small write finds a quorum among the others.
class ChunkPacer {
 public:
  /// Pacing starts at this many small requests within `lately`.
  static constexpr int requests_min = 20;
  static constexpr Duration lately = 1s;
  /// The longest delay of a client's chunk.
  static constexpr Duration wait_max = 1s;
  /// The longest delay at a replica.
  static constexpr Duration replica_wait_max = 16ms;

  struct Step {
    const ring::Ring& ring;
    NodeId self;
    std::uint64_t rate;  ///< bytes of chunks per second
    port::Tickets& tickets;
    Instant now;
    port::Outbox& out;
  };
  using Held = std::variant<port::ClientAsked, port::MessageArrived>;

  /// Records a replica read or write made for another node's client.
  void on_served(ring::KeyKind kind, Instant now);
  /// Returns true if it takes the event, which on_timer() returns later.
  bool holds_back(port::ClientAsked& asked, const Step& step);
  bool holds_back(port::MessageArrived& arrived, const Step& step);
  /// Returns the delayed event for this timer, if any.
  std::optional<Held> on_timer(port::Ticket ticket);
  /// Drops that peer's writes. It may restart without them, and would reuse their dots if this node confirmed its
  /// actors before storing them.
  void on_peer_lost(NodeId peer);
  bool idle() const { return held_.empty(); }

 private:
  void count(ring::KeyKind kind, Instant now);
  bool has_to_wait(ring::KeyKind kind, Instant now) const;
  /// Returns when a client's request for this key may start.
  Instant turn_of(ring::KeyKind kind, std::optional<Duration> timeout, WallTime wall, const Step& step);
  Instant next_turn(WallTime wall, const Step& step) const;
  template <class Event>
  bool hold_until(Instant turn, Event& event, const Step& step);

  int requests_{};  ///< small requests since `counted_from_`
  Instant counted_from_;
  Instant serves_until_;
  Instant shares_until_;  ///< the rate is shared with peers until then
  Instant last_turn_;
  std::map<port::Ticket, Held> held_;
};

}  // namespace starling::node
