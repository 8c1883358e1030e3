#pragma once

#include <string>
#include <vector>

#include "kvcli/session/session.hpp"
#include "starling/client.hpp"

namespace starling::cli {

/// Resolves each HOST:PORT in `nodes` to the numeric address by which nodes know each other. Node names, ids and
/// numeric addresses are returned unchanged.
api::Result<std::vector<std::string>> numeric_peers(Session& session, const std::vector<std::string>& nodes);

/// Adds the other members of each service whose first node alone is named, as long as a member runs release 0.5 or 0.6.
/// Those take the name for one node.
api::Result<std::vector<std::string>> with_services(api::Client& client, std::vector<std::string> nodes);

}  // namespace starling::cli
