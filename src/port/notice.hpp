#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.hpp"

namespace starling::port {

/// What is worth logging or counting. Data, so that tests assert on it; the runtime writes the
/// log line and bumps the counter. New kinds go at the end of their group.
enum class NoticeKind : std::uint8_t {
  // membership
  member_joined,
  member_alive,
  member_suspected,
  member_died,
  member_left,
  member_moved,
  refuted_suspicion,
  health_changed,
  wrong_cluster_seen,
  identity_copied,
  datagram_malformed,
  probe_failed,
  stalled,
  connection_lost,
  // topology
  cluster_founded,
  founding_refused,
  ring_adopted,
  lineage_refused,
  rings_conflict,
  incarnation_renewed,
  not_founded,
  join_refused,
  setting_overridden,
  // requests
  read_hedged,
  read_mismatched,
  read_repaired,
  read_widened,  ///< an attempt of a write must ask a further replica about the other attempts
  write_in_doubt,
  hint_kept,
  hint_refused,
  hint_damaged,  ///< this node's copy of a sloppy write is lost
  request_overloaded,
  request_timed_out,
  request_forwarded,
  atomic_proposed,
  atomic_outbid,
  atomic_swept,
  write_hedged,
  shed_for_disk,  ///< these four count the requests that were refused for lack of that resource
  shed_for_cpu,
  shed_for_link,
  shed_for_key,
  shed_for_replica,
  read_left_zone,  ///< a replica in another zone was asked for more than a digest
  // replica
  actor_doubted,
  message_malformed,
  work_expired,
  // repair
  repair_looked,
  row_pulled,
  key_exchanged,
  tree_built,
  tree_wrong,
  row_lost,      ///< by another replica; this one kept the value
  row_restored,  ///< on this replica
  tombstone_reaped,
  key_expired,  ///< this node has replaced expired values with a tombstone
  baseline_created,
  // sites
  link_failed,
  link_restored,
  link_suspended,
  link_resumed,
  link_resynced,
  link_rows,
  link_bytes,
  link_chunks_copied,
  atomic_copied,
  copies_compared,
  writes_discarded,
  move_undone,
  resumed_unchecked,
  // node
  node_ready,
  recovering,
  recovered,
  member_excluded,
  resynced,
  storage_poisoned,
  disk_full,
  disk_has_room,
  leaving,
  quorum_lost,
  quorum_restored,
};

enum class Severity : std::uint8_t { count, debug, info, warning, error };

struct Notice {
  NoticeKind kind{};
  Severity severity{Severity::count};    ///< count: no log line, only the counter
  NodeId about;                          ///< zero: about ourselves
  std::string detail;                    ///< a sentence (runtime/log/sentences.cpp completes it), or empty
  std::optional<PartitionId> partition;  ///< that it is about
  std::uint64_t times{1};                ///< it happened
};

std::string_view name_of(NoticeKind kind);  ///< "member_suspected"

}  // namespace starling::port
