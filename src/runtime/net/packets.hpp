#pragma once

#include "links/packet_loss.hpp"

namespace starling::runtime {

/// Returns the kernel's packet counts for a socket, or zeros if unavailable.
links::Packets packets_of(int tcp_socket);

}  // namespace starling::runtime
