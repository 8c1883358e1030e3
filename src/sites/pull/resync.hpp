#pragma once

#include <memory>

#include "sites/pull/channel.hpp"
#include "sites/pull/partition.hpp"

namespace starling::sites {

/// Ends a resync, as a job of the partition: deletes the values that the source has seen and no longer holds, and then
/// makes the pass's offer. It needs no further call to the source, and later passes run meanwhile.
///
/// The deletes are tombstones of this site. If the values were only dropped, the other replicas would take them for
/// lost rows, and send them back.
///
/// A full site cannot store the pass's rows until it has these deletes. It deletes the values of the other keys, and
/// makes no offer, so that a later pass repeats the resync.
void finish_resync(std::shared_ptr<Channel> channel, std::shared_ptr<Partition> partition, FinishedPass pass);

}  // namespace starling::sites
