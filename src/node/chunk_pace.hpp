#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "port/outbox.hpp"
#include "port/tickets.hpp"

namespace starling::node {

/// Keeps large values out of the way of small requests.
///
/// A chunk takes as long as a hundred small values, and transfers ask for many at once. So while this node serves small
/// requests, its clients' requests for chunks begin one by one, at even distances. Otherwise none waits.
class ChunkPace {
 public:
  /// A node serves small requests while so many come within `lately`.
  static constexpr int requests_min = 20;
  static constexpr Duration lately = 1s;
  /// No chunk waits longer, however many transfers there are.
  static constexpr Duration wait_max = 1s;

  /// Another node has this one read or write the key for a client.
  void on_served(BytesView key, Instant now);
  /// True: the request is taken, and on_timer() gives it back. `rate`: bytes of chunks per second.
  bool holds_back(port::ClientAsked& asked, std::uint64_t rate, port::Tickets& tickets, Instant now, port::Outbox& out);
  /// The request whose turn it is, if the timer is one of these.
  std::optional<port::ClientAsked> on_timer(port::Ticket ticket);
  bool idle() const { return held_.empty(); }

 private:
  /// When a request for this key may begin.
  Instant turn_of(BytesView key, std::optional<Duration> timeout, std::uint64_t rate, Instant now);

  int requests_{};  ///< small ones, since `counted_from_`
  Instant counted_from_;
  Instant serves_until_;
  Instant next_turn_;
  std::map<port::Ticket, port::ClientAsked> held_;
};

}  // namespace starling::node
