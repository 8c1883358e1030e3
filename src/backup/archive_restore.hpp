#pragma once

#include "backup/item_checks.hpp"
#include "backup/key_writer.hpp"

namespace starling::backup {

/// Restores the keys of an archive in one pass. Only when the whole archive has proved undamaged does it apply the
/// saved deletes, and remove the keys that an exact restore finds in excess. Gives the chain the finished manifest.
///
/// `compares_dots`: the backup is of another cluster with as many partitions, so see partition_collides(). Returns
/// whether the archive was undamaged.
Outcome<bool> restore_archive(const Environment& environment, Chain& chain, const RestoreOptions& options,
                              const ItemCheck& items, Origin origin, bool compares_dots, KeyWriter& writer);

}  // namespace starling::backup
