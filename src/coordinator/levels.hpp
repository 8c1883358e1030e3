#pragma once

#include "coordinator/write.hpp"

/// Chooses how many replicas a request asks.
namespace starling::coordinator {

/// Returns `asked`, or `fallback` if the request names no level.
inline port::QuorumLevel level_or(port::QuorumLevel asked, port::QuorumLevel fallback) {
  return asked.kind != port::QuorumLevel::Kind::standard ? asked : fallback;
}

/// Returns the level of the read before a delete: the default and at least a majority, or the write's own if too few
/// replicas are up.
port::QuorumLevel level_before_delete(const Write& write, const Config& config, const View& view, NodeId self);
/// Returns the level of the read before an overwrite or a touch: a majority, or the default if that is higher. With
/// fewer replicas up it asks those, if they suffice for the write.
port::QuorumLevel level_before_update(const Write& write, const Config& config, const View& view, NodeId self);
/// Returns the level of a get that a write of level `w` depends on: the default, raised to a majority. Otherwise a
/// replica that is behind would hide a value from a delete, or end an open upload. If the write needs fewer replicas
/// and no majority is up, those that are up suffice.
port::QuorumLevel level_for_write(const ring::Key& key, port::QuorumLevel w, const Config& config, const View& view,
                                  NodeId self);
/// Returns the level of the read before expired values are removed: every reachable replica, and at least a majority.
/// Any of them may know of a touch.
port::QuorumLevel level_before_expiry(const Write& write, const View& view, NodeId self);
/// Returns the level at which a backup or an export finds every write that was acknowledged at a default level of this
/// node or of any bucket. It is at least a majority, and at least every default for reads.
port::QuorumLevel level_of_backup(PartitionId partition, const Config& config, const View& view);
/// Returns the level of the read before a key is restored: that of a backup, or with fewer replicas up all of those, if
/// they suffice for the write.
port::QuorumLevel level_before_restore(PartitionId partition, const Config& config, const View& view, NodeId self);

/// Returns the level at which the retry of a plain put looks for earlier attempts: a majority, or W if that is less.
port::QuorumLevel level_before_retry(const Write& write, const View& view, NodeId self);

/// Returns whether a read of so many replicas finds any attempt of the write that was done.
bool meets_every_attempt(const Write& write, std::uint32_t read, const View& view);

/// Returns the number of reachable replicas.
std::uint32_t replicas_up(const Write& write, const View& view, NodeId self);

}  // namespace starling::coordinator
