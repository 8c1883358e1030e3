#pragma once

#include <cstdint>
#include <optional>

#include "base/time.hpp"

namespace starling::transport {

/// A connection's packet counts. Retransmissions count as sent too.
struct Packets {
  std::uint64_t sent{};
  std::uint64_t again{};
  std::uint64_t unanswered_retries{};  ///< retransmissions of the oldest unacknowledged packet; a gauge
};

/// Detects packet loss to a peer, which delays or fails requests while the connection stays up.
class PacketLoss {
 public:
  void add(Instant now, Packets news);
  /// Returns the recent retransmission percentage, or nullopt if negligible.
  std::optional<std::uint64_t> percent(Instant now) const;
  /// Returns whether a packet recently stayed unacknowledged despite retransmissions.
  bool is_black_hole(Instant now) const { return black_hole_at_ && now - *black_hole_at_ < remembered; }

 private:
  struct Window {
    Instant begun;
    Packets packets;
  };
  static constexpr Duration remembered = 10s;

  Window present_;
  Window last_;
  std::optional<Instant> black_hole_at_;
};

}  // namespace starling::transport
