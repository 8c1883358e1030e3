#pragma once

#include "feed/runner.hpp"
#include "feed/write_signal.hpp"

namespace starling::feed {

/// Answers the read of the site `sink`. Each partition is read at one complete replica, if possible at this node.
/// The partitions must exist, and none may be named twice.
void read_for_site(Runner& runner, WriteSignal& writes, ClusterId sink, wire::SiteRead request,
                   Callback<wire::SiteReadReply> then);

}  // namespace starling::feed
