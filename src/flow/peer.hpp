#pragma once

#include <deque>
#include <utility>

#include "flow/gate.hpp"
#include "wire/messages.hpp"

namespace starling::flow {

/// What this node has measured of one peer. Each message passes two queues, and one mark measures both.
class Peer {
 public:
  static constexpr Window::Limits limits{.min = 16U << 10, .initial = 256U << 10, .max = 32U << 20, .delay = 100ms};
  /// A longer wait in either queue is a backlog.
  static constexpr Duration lag_max = 500ms;
  /// While work is sent, marks are at most so far apart.
  static constexpr Duration mark_period = 1s;

  Peer() = default;
  Peer(const Peer&) = delete;
  Peer& operator=(const Peer&) = delete;

  bool wants_mark() const { return link.window.wants_mark() || replica.window.wants_mark(); }
  void mark(std::uint64_t number, Instant now);
  /// Returns the longest latency among the marks that the link has thereby delivered.
  Duration on_ack(const wire::FlowAck& ack, Instant now);
  /// Forgets the messages under way and the measurements, because the connection is lost.
  void reset();

  /// Returns whether the peer is so far behind that writes which can do without it should leave it a hint.
  bool lags(Instant now) const;
  /// Returns whether the peer, or its disk, has left a mark unanswered for long.
  bool hangs(Instant now) const;
  /// Returns whether messages of a while ago still wait, so that a repeated one would only queue behind them.
  bool is_congested(Instant now) const { return replica.window.backlog_age(now) >= lag_max; }
  /// Returns whether many messages fill the link, so that a further read would wait too long.
  bool is_saturated(Instant now) const;
  /// Returns how long messages have lately waited in the link's queues, up to `lag_max`.
  Duration queue_delay(Instant now) const;
  /// Returns how long a message waits for the link now, at its gate or in the network. A long link tolerates a
  /// longer queue, so its delay counts for less.
  Duration link_delay(Instant now) const;
  /// Returns the time until which all that was sent has arrived.
  Instant heard_to() const { return heard_to_; }

  Gate replica{Resource::replica, limits};      ///< until the peer has handed the bytes to its disk
  Gate link{Resource::link, limits, &replica};  ///< until it has received them
  bool measured{};                              ///< it answers marks
  Instant busy_at;                              ///< background data was last known to wait at either end

 private:
  std::deque<std::pair<std::uint64_t, Instant>> marks_;  ///< unanswered ones, with their times
  Instant heard_to_;
  Instant acked_at_;  ///< when the link last answered a mark
};

}  // namespace starling::flow
