#include "runtime/net/packets.hpp"

// libc's tcp_info lacks fields needed here, and its header conflicts with the kernel's.
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <utility>

namespace starling::runtime {

namespace {

tcp_info info_of(int tcp_socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (getsockopt(tcp_socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return {};
  return info;
}

}  // namespace

std::uint64_t NetworkBytes::read(int tcp_socket, bool ipv4) {
  const tcp_info info = info_of(tcp_socket);
  if (info.tcpi_bytes_sent == 0) return 0;
  const std::uint64_t tcp_header_bytes = (info.tcpi_options & TCPI_OPT_TIMESTAMPS) != 0 ? 32 : 20;
  const std::uint32_t packets = info.tcpi_segs_out - std::exchange(packets_, info.tcpi_segs_out);
  header_bytes_ += packets * (ip_header_bytes(ipv4) + tcp_header_bytes);
  return info.tcpi_bytes_sent + header_bytes_;
}

transport::Packets packets_of(int tcp_socket) {
  const tcp_info info = info_of(tcp_socket);
  return {.sent = info.tcpi_segs_out, .again = info.tcpi_total_retrans, .unanswered_retries = info.tcpi_retransmits};
}

}  // namespace starling::runtime
