#pragma once

#include "backup/chain.hpp"
#include "backup/core/foreign_dots.hpp"

namespace starling::backup {

/// Relates a backup to the cluster with this id. If it is of another one, scans the partitions that share actors with
/// it for colliding dots, unless it is in an archive.
Outcome<Origin> find_origin(const Environment& environment, const Chain& chain, const std::string& cluster_id);
/// Scans one partition, in a cluster with as many as the backup has. Of an archive, which must be about to yield that
/// partition, it compares the first piece.
Outcome<bool> partition_collides(const Environment& environment, const Chain& chain, std::uint32_t partition);

}  // namespace starling::backup
