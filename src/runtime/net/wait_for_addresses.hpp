#pragma once

#include <optional>

#include "runtime/config/advertised.hpp"
#include "runtime/log.hpp"

namespace starling::runtime {

/// The addresses of this machine, without ports.
std::vector<Address> own_addresses();

/// What the settings say of addresses, once all host names in them are known: a name may become known after the node
/// has started, as in many a container. Nothing: it was asked to stop meanwhile.
Result<std::optional<Doors>> wait_for_doors(const Settings& settings, Log& log);

}  // namespace starling::runtime
