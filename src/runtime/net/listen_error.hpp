#pragma once

#include <string_view>

#include "base/address.hpp"
#include "base/error.hpp"

namespace starling::runtime {

/// Describes a failed bind, with its remedy. `purpose` is "clients", "peers", "HTTP", "Redis clients" or "plain text".
Error cannot_listen(const Address& at, std::string_view purpose, int uv_error);

}  // namespace starling::runtime
