#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kvcli/session/session.hpp"

namespace starling::cli {

/// Probes `peers` for client addresses given by mistake. If there are any, returns a message with the corrected
/// `cluster init` command.
std::optional<std::string> client_address_advice(const Session& session, std::vector<std::string> peers);

}  // namespace starling::cli
