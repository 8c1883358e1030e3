#include "port/notice.hpp"

#include "base/ensure.hpp"

namespace starling::port {

std::string_view name_of(NoticeKind kind) {
  switch (kind) {
    case NoticeKind::member_joined: return "member_joined";
    case NoticeKind::member_alive: return "member_alive";
    case NoticeKind::member_suspected: return "member_suspected";
    case NoticeKind::member_died: return "member_died";
    case NoticeKind::member_left: return "member_left";
    case NoticeKind::member_moved: return "member_moved";
    case NoticeKind::refuted_suspicion: return "refuted_suspicion";
    case NoticeKind::health_changed: return "health_changed";
    case NoticeKind::wrong_cluster_seen: return "wrong_cluster_seen";
    case NoticeKind::identity_copied: return "identity_copied";
    case NoticeKind::datagram_malformed: return "datagram_malformed";
    case NoticeKind::probe_failed: return "probe_failed";
    case NoticeKind::stalled: return "stalled";
    case NoticeKind::connection_lost: return "connection_lost";
    case NoticeKind::cluster_founded: return "cluster_founded";
    case NoticeKind::founding_refused: return "founding_refused";
    case NoticeKind::ring_adopted: return "ring_adopted";
    case NoticeKind::lineage_refused: return "lineage_refused";
    case NoticeKind::rings_conflict: return "rings_conflict";
    case NoticeKind::incarnation_renewed: return "incarnation_renewed";
    case NoticeKind::not_founded: return "not_founded";
    case NoticeKind::join_refused: return "join_refused";
    case NoticeKind::setting_overridden: return "setting_overridden";
    case NoticeKind::read_hedged: return "read_hedged";
    case NoticeKind::read_mismatched: return "read_mismatched";
    case NoticeKind::read_repaired: return "read_repaired";
    case NoticeKind::write_in_doubt: return "write_in_doubt";
    case NoticeKind::hint_kept: return "hint_kept";
    case NoticeKind::hint_refused: return "hint_refused";
    case NoticeKind::hint_damaged: return "hint_damaged";
    case NoticeKind::request_overloaded: return "request_overloaded";
    case NoticeKind::request_timed_out: return "request_timed_out";
    case NoticeKind::request_forwarded: return "request_forwarded";
    case NoticeKind::atomic_proposed: return "atomic_proposed";
    case NoticeKind::atomic_outbid: return "atomic_outbid";
    case NoticeKind::atomic_swept: return "atomic_swept";
    case NoticeKind::write_hedged: return "write_hedged";
    case NoticeKind::shed_for_disk: return "shed_for_disk";
    case NoticeKind::shed_for_cpu: return "shed_for_cpu";
    case NoticeKind::shed_for_link: return "shed_for_link";
    case NoticeKind::shed_for_key: return "shed_for_key";
    case NoticeKind::shed_for_replica: return "shed_for_replica";
    case NoticeKind::read_left_zone: return "read_left_zone";
    case NoticeKind::actor_doubted: return "actor_doubted";
    case NoticeKind::message_malformed: return "message_malformed";
    case NoticeKind::work_expired: return "work_expired";
    case NoticeKind::repair_looked: return "repair_looked";
    case NoticeKind::row_pulled: return "row_pulled";
    case NoticeKind::key_exchanged: return "key_exchanged";
    case NoticeKind::tree_built: return "tree_built";
    case NoticeKind::tree_wrong: return "tree_wrong";
    case NoticeKind::row_lost: return "row_lost";
    case NoticeKind::row_restored: return "row_restored";
    case NoticeKind::tombstone_reaped: return "tombstone_reaped";
    case NoticeKind::key_expired: return "key_expired";
    case NoticeKind::link_failed: return "link_failed";
    case NoticeKind::link_restored: return "link_restored";
    case NoticeKind::link_suspended: return "link_suspended";
    case NoticeKind::link_resumed: return "link_resumed";
    case NoticeKind::link_resynced: return "link_resynced";
    case NoticeKind::link_rows: return "link_rows";
    case NoticeKind::link_bytes: return "link_bytes";
    case NoticeKind::link_chunks_copied: return "link_chunks_copied";
    case NoticeKind::atomic_copied: return "atomic_copied";
    case NoticeKind::copies_compared: return "copies_compared";
    case NoticeKind::node_ready: return "node_ready";
    case NoticeKind::recovering: return "recovering";
    case NoticeKind::recovered: return "recovered";
    case NoticeKind::member_excluded: return "member_excluded";
    case NoticeKind::resynced: return "resynced";
    case NoticeKind::storage_poisoned: return "storage_poisoned";
    case NoticeKind::disk_full: return "disk_full";
    case NoticeKind::disk_has_room: return "disk_has_room";
    case NoticeKind::leaving: return "leaving";
    case NoticeKind::quorum_lost: return "quorum_lost";
    case NoticeKind::quorum_restored: return "quorum_restored";
  }
  ensure_failed("a NoticeKind outside its enumeration", std::source_location::current());
}

}  // namespace starling::port
