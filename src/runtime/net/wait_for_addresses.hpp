#pragma once

#include <optional>

#include "runtime/config/advertised.hpp"
#include "runtime/log/log.hpp"

namespace starling::runtime {

/// Returns the addresses of this machine, without ports.
std::vector<Address> own_addresses();

/// Waits until the node's own host names resolve, which in a container may be after its start. Returns nullopt if a
/// stop signal came first.
Result<std::optional<Endpoints>> wait_for_endpoints(const Settings& settings, Log& log);

}  // namespace starling::runtime
