#pragma once

#include "port/backup.hpp"
#include "sites/runner/runner.hpp"

namespace starling::sites {

/// Runs the request, as the offer at the end of a link's pass. It first asks all replicas which of the dots they lack,
/// so that none adopts a dot whose row another one has.
void close_history(Runner& runner, const port::CloseHistoryRequest& request, Callback<port::BackupReply> then);

}  // namespace starling::sites
