#pragma once

#include <cstdint>

#include "base/time.hpp"

namespace starling::transport {

/// A longer gap between polls means that this process was paused, which must not count against the peer.
inline constexpr Duration poll_gap_max = 500ms;

/// Decides when to ping a connection that is in use, and declares it dead if no answer comes. The kernel would take
/// half a minute to notice that a firewall dropped it. An idle connection is pinged only when its owner chooses.
class Keepalive {
 public:
  enum class Verdict : std::uint8_t { none, ask, give_up };

  explicit Keepalive(Instant now) : polled_(now) {}

  void on_bytes();
  /// Records that the peer answers pings. The timeout applies only from the first call on.
  void on_answer();
  /// Records a sent message. The connection is in use until the next input, and for ten seconds after a client's
  /// request.
  void on_sent(bool for_client);
  /// Records a ping that follows `sent` bytes. The connection is in use until the answer.
  void on_ping(std::int64_t sent);
  /// Returns the action due, given the total bytes sent and acknowledged. Call several times a second.
  Verdict poll(Instant now, std::int64_t sent, std::int64_t arrived);

  bool in_use() const { return awaits_input_ || awaits_answer_ || busy_for_ > Duration::zero(); }
  /// Returns the silence of an idle connection if a ping is worthwhile, and zero otherwise.
  Duration unchecked_for() const;

 private:
  Instant polled_;
  Duration silence_{};          ///< since the last input, excluding pauses of this process
  Duration busy_for_{};         ///< remaining time in use after a client's request
  std::int64_t arrived_{};      ///< at the last poll
  std::int64_t before_ping_{};  ///< bytes sent before the last ping
  bool asked_ = false;          ///< a ping was sent since the last input
  bool awaits_input_ = false;
  bool awaits_answer_ = false;
  bool answers_ = false;
};

}  // namespace starling::transport
