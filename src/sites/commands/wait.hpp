#pragma once

#include "feed/runner.hpp"
#include "port/link_commands.hpp"

namespace starling::sites {

/// Runs the request. It notes the present time of each source, and asks the members until every partition is delivered
/// past that time. The cursor holds these times, so any node can continue.
void wait_for_links(feed::Runner& runner, const port::LinkWaitRequest& request,
                    feed::Callback<port::LinkWaitReply> then);

}  // namespace starling::sites
