#pragma once

#include "links/packet_loss.hpp"

namespace starling::runtime {

/// What the kernel has counted of a TCP connection; nothing if it does not tell.
links::Packets packets_of(int tcp_socket);

}  // namespace starling::runtime
