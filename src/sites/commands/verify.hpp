#pragma once

#include "feed/runner.hpp"
#include "port/link_commands.hpp"

namespace starling::sites {

/// Runs the request.
///
/// Under load, many keys differ for a moment. So a key that differs is only a *suspect*. It is compared again after the
/// links have delivered all earlier writes, and counts only if neither site's state of it has changed meanwhile.
void verify_link(feed::Runner& runner, const port::LinkVerifyRequest& request,
                 feed::Callback<port::LinkVerifyReply> then);

}  // namespace starling::sites
