#include "runtime/net/packets.hpp"

// libc's tcp_info lacks fields needed here, and its header conflicts with the kernel's.
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace starling::runtime {

links::Packets packets_of(int tcp_socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  if (getsockopt(tcp_socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return {};
  return {.sent = info.tcpi_segs_out, .again = info.tcpi_total_retrans, .unanswered_retries = info.tcpi_retransmits};
}

}  // namespace starling::runtime
