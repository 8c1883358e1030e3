#pragma once

#include <string_view>

#include "base/address.hpp"
#include "storage/descriptor.hpp"

namespace starling::runtime {

/// Claims an address for one kvnode and its children, until the descriptor is closed. SO_REUSEPORT alone would let an
/// unrelated kvnode of the same user take a part of the connections. Fails if the address is claimed or has a listener.
/// Claims nothing for an unset address.
Result<storage::Descriptor> claim_port(const Address& at, std::string_view purpose);

}  // namespace starling::runtime
