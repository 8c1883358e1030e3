#pragma once

#include "backup/chain.hpp"
#include "backup/core/foreign_dots.hpp"

namespace starling::backup {

/// Relates a backup to the cluster with this id. If it is of another one, scans the partitions that share actors with
/// it for colliding dots.
Outcome<Origin> find_origin(const Environment& environment, const Chain& chain, const std::string& cluster_id);

}  // namespace starling::backup
