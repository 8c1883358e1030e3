#pragma once

#include <cstdint>
#include <optional>

#include "base/time.hpp"

namespace starling::links {

/// A connection's packet counts. Retransmissions count as sent too.
struct Packets {
  std::uint64_t sent{};
  std::uint64_t again{};
  std::uint64_t in_vain{};  ///< retransmissions of the oldest unacknowledged packet; a gauge
};

/// Detects packet loss to a peer, which delays or fails requests while the link stays up.
class PacketLoss {
 public:
  void add(Instant now, Packets news);
  /// Returns the recent retransmission percentage, or nullopt if negligible.
  std::optional<std::uint64_t> percent(Instant now) const;
  /// Returns whether a packet recently stayed unacknowledged despite retransmissions.
  bool swallows(Instant now) const { return swallowed_ && now - *swallowed_ < remembered; }

 private:
  struct Stretch {
    Instant begun;
    Packets packets;
  };
  static constexpr Duration remembered = 10s;

  Stretch present_;
  Stretch last_;
  std::optional<Instant> swallowed_;
};

}  // namespace starling::links
