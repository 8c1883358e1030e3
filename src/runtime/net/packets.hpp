#pragma once

#include <cstdint>

#include "transport/packet_loss.hpp"

namespace starling::runtime {

/// Returns the kernel's packet counts for a socket, or zeros if unavailable.
transport::Packets packets_of(int tcp_socket);

/// Counts the bytes that a socket has sent, with retransmissions and TCP and IP headers.
class NetworkBytes {
 public:
  /// Returns the total, or zero if unavailable.
  std::uint64_t read(int tcp_socket, bool ipv4);

 private:
  std::uint32_t packets_{};  ///< the kernel's count, which wraps
  std::uint64_t header_bytes_{};
};

constexpr std::uint64_t ip_header_bytes(bool ipv4) { return ipv4 ? 20 : 40; }
inline constexpr std::uint64_t udp_header_bytes = 8;

}  // namespace starling::runtime
