#pragma once

#include <chrono>
#include <string_view>

#include "backup/environment.hpp"

/// A new atomic key gets its version from the clock, so it exceeds the versions that a lost cluster gave to the same
/// key. After a failover between sites, versions are ahead of the clock. Backups and exports carry that *lead*.
namespace starling::backup {

Outcome<std::chrono::milliseconds> read_version_lead(const Environment& environment);

/// Raises the versions of any cluster but the saved one. A lead of its own does not suffice, because that may be one
/// bucket's. Reports a failure, after which the job can go on.
void restore_version_lead(const Environment& environment, std::string_view saved_cluster,
                          std::chrono::milliseconds lead);

}  // namespace starling::backup
