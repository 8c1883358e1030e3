#pragma once

#include <vector>

#include "kvcli/output/output.hpp"
#include "starling/client.hpp"

/// Formats request traces.
namespace starling::cli {

/// Prints a trace to standard error, with node names if they can be fetched.
void say_trace(api::Client& client, const std::vector<api::TraceStep>& trace);
/// Prints which write created each value.
void say_origins(const std::vector<api::Origin>& origins);

}  // namespace starling::cli
