#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string_view>

#include "base/address.hpp"
#include "base/error.hpp"
#include "storage/descriptor.hpp"

namespace starling::runtime {

/// An address of one kvnode and its children. Each node has a socket, and the kernel spreads connections evenly over
/// them. With a single socket, the first node to wake would take a client's whole pool. Every node inherits all
/// sockets, so that it can accept the connections of another.
struct SharedPort {
  Address address;            ///< unset: there are no sockets
  storage::Descriptor claim;  ///< SO_REUSEPORT alone would let an unrelated kvnode take a part of the connections
  std::map<std::uint32_t, storage::Descriptor> sockets;  ///< bound, by node number
};

/// Claims the address, and binds a socket for each node. Fails if the address is claimed or has a listener.
Result<SharedPort> claim_port(const Address& at, std::string_view purpose, const std::set<std::uint32_t>& nodes);

}  // namespace starling::runtime
