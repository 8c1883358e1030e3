#pragma once

#include <sys/types.h>

#include <vector>

/// The processes below this one. A subreaper adopts orphans, so no fork, group or session hides one from it.
namespace starling::cli {

/// Returns them, parents first, without those in or below `spared`. Returns none without /proc.
std::vector<pid_t> descendants(const std::vector<pid_t>& spared = {});

/// Kills and reaps them until none is left. Waits for any that this user may not kill.
void kill_descendants(const std::vector<pid_t>& spared = {});

}  // namespace starling::cli
