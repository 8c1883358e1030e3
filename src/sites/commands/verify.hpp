#pragma once

#include "port/link_commands.hpp"
#include "sites/runner/runner.hpp"

namespace starling::sites {

/// Runs the request.
///
/// Under load, many keys differ for a moment. So a key that differs is only a *suspect*. It is compared again after the
/// links have delivered all earlier writes, and counts only if neither site's state of it has changed meanwhile.
void verify_link(Runner& runner, const port::LinkVerifyRequest& request, Callback<port::LinkVerifyReply> then);

}  // namespace starling::sites
