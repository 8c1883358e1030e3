#pragma once

#include "port/link_commands.hpp"
#include "sites/runner/runner.hpp"

namespace starling::sites {

/// Runs the request. It notes the present time of each source, and asks the members until every partition is delivered
/// past that time. The cursor holds these times, so any node can continue.
void wait_for_links(Runner& runner, const port::LinkWaitRequest& request, Callback<port::LinkWaitReply> then);

}  // namespace starling::sites
