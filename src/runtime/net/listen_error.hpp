#pragma once

#include <string_view>

#include "base/address.hpp"
#include "base/error.hpp"

namespace starling::runtime {

/// Why a node cannot have the address that its settings name: what is in the way, and what to do. `purpose`: "clients",
/// "peers" or "HTTP".
Error cannot_listen(const Address& at, std::string_view purpose, int uv_error);

}  // namespace starling::runtime
