#pragma once

#include <vector>

#include "cli/output.hpp"
#include "starling/client.hpp"

/// What was done for a request that asked for a trace.
namespace starling::cli {

/// To standard error, so that what follows the command in a pipe gets the value alone. Nodes have their names, if one
/// of them tells these.
void say_trace(api::Client& client, const std::vector<api::TraceStep>& trace);
/// Which writes the values come from.
void say_origins(const std::vector<api::Origin>& origins);

Json json_trace(const std::vector<api::TraceStep>& trace);
Json json_origins(const std::vector<api::Origin>& origins);

}  // namespace starling::cli
