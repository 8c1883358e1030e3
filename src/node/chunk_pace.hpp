#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <variant>

#include "port/outbox.hpp"
#include "port/tickets.hpp"
#include "ring/ring.hpp"

namespace starling::node {

/// Keeps large values out of the way of small requests.
///
/// A chunk takes as long as a hundred small values, and transfers ask for many at once. So while this node serves small
/// requests, chunks wait for their turn. Otherwise none waits.
///
/// - The chunks of this node's clients begin at even distances. While other nodes send chunks too, this one takes only
///   its share of the rate.
/// - Members take turns by the time of day, so that their chunks do not meet. Clocks that differ cost only that.
/// - The replicas of a chunk store it one after the other. A small write finds a quorum among those that are free.
class ChunkPace {
 public:
  /// A node serves small requests while so many come within `lately`.
  static constexpr int requests_min = 20;
  static constexpr Duration lately = 1s;
  /// No chunk of a client waits longer, however many transfers there are.
  static constexpr Duration wait_max = 1s;
  /// No replica keeps a coordinator waiting for longer.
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

  /// Another node has this one read or write the key for a client.
  void on_served(ring::KeyKind kind, Instant now);
  /// True: the event is taken, and on_timer() gives it back.
  bool holds_back(port::ClientAsked& asked, const Step& step);
  bool holds_back(port::MessageArrived& arrived, const Step& step);
  /// The event whose turn it is, if the timer is one of these.
  std::optional<Held> on_timer(port::Ticket ticket);
  bool idle() const { return held_.empty(); }

 private:
  void count(ring::KeyKind kind, Instant now);
  bool has_to_wait(ring::KeyKind kind, Instant now) const;
  /// When a client's request for this key may begin.
  Instant turn_of(ring::KeyKind kind, std::optional<Duration> timeout, WallTime wall, const Step& step);
  Instant next_turn(WallTime wall, const Step& step) const;
  template <class Event>
  bool hold_until(Instant turn, Event& event, const Step& step);

  int requests_{};  ///< small ones, since `counted_from_`
  Instant counted_from_;
  Instant serves_until_;
  Instant shares_until_;  ///< other nodes send chunks
  Instant last_turn_;
  std::map<port::Ticket, Held> held_;
};

}  // namespace starling::node
