#pragma once

#include "feed/feed.hpp"
#include "port/link_commands.hpp"

namespace starling::sites {

/// Runs the request. All checks come before the first change at either site, and each change can be repeated.
void add_link(feed::Feed& feed, port::LinkAddRequest request, feed::Callback<port::LinkAddReply> then);

}  // namespace starling::sites
