#pragma once

#include "port/link_commands.hpp"
#include "sites/local/local_site.hpp"

namespace starling::sites {

/// Runs the request. All checks come before the first change at either site, and each change can be repeated.
void add_link(LocalSite& local, port::LinkAddRequest request, Callback<port::LinkAddReply> then);

}  // namespace starling::sites
