#pragma once

#include <cstdint>

#include "base/time.hpp"

namespace starling::links {

/// Pings an idle connection and declares it dead if no answer comes. The kernel would take half a minute to notice that
/// a firewall dropped it.
class Keepalive {
 public:
  enum class Verdict : std::uint8_t { none, ask, give_up };

  explicit Keepalive(Instant now) : polled_(now) {}

  void on_bytes();
  /// Records that the peer answers pings. The timeout applies only from then on.
  void on_answer() { answers_ = true; }
  /// Returns the action due, given the total bytes sent and acknowledged. Call several times a second.
  Verdict poll(Instant now, std::int64_t sent, std::int64_t arrived);

 private:
  Instant polled_;
  Duration silence_{};          ///< since the last input, excluding pauses of this process
  std::int64_t arrived_{};      ///< at the last poll
  std::int64_t before_ping_{};  ///< bytes sent before the last ping
  bool asked_ = false;          ///< a ping is outstanding
  bool answers_ = false;
};

}  // namespace starling::links
