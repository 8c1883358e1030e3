#pragma once

#include "port/link_commands.hpp"
#include "sites/runner/runner.hpp"

namespace starling::sites {

/// Runs the request, as a Comparison (sites/compare/comparison.hpp).
void verify_link(Runner& runner, const port::LinkVerifyRequest& request, Callback<port::LinkVerifyReply> then);

}  // namespace starling::sites
