#include "port/notice.hpp"

#include <array>
#include <utility>

#include "base/ensure.hpp"

namespace starling::port {
namespace {

constexpr auto notice_names = std::to_array<std::pair<NoticeKind, std::string_view>>({
    {NoticeKind::member_joined, "member_joined"},
    {NoticeKind::member_alive, "member_alive"},
    {NoticeKind::member_suspected, "member_suspected"},
    {NoticeKind::member_died, "member_died"},
    {NoticeKind::member_left, "member_left"},
    {NoticeKind::member_moved, "member_moved"},
    {NoticeKind::refuted_suspicion, "refuted_suspicion"},
    {NoticeKind::health_changed, "health_changed"},
    {NoticeKind::wrong_cluster_seen, "wrong_cluster_seen"},
    {NoticeKind::identity_copied, "identity_copied"},
    {NoticeKind::datagram_malformed, "datagram_malformed"},
    {NoticeKind::probe_failed, "probe_failed"},
    {NoticeKind::stalled, "stalled"},
    {NoticeKind::connection_lost, "connection_lost"},
    {NoticeKind::cluster_founded, "cluster_founded"},
    {NoticeKind::founding_refused, "founding_refused"},
    {NoticeKind::ring_adopted, "ring_adopted"},
    {NoticeKind::lineage_refused, "lineage_refused"},
    {NoticeKind::rings_conflict, "rings_conflict"},
    {NoticeKind::incarnation_renewed, "incarnation_renewed"},
    {NoticeKind::not_founded, "not_founded"},
    {NoticeKind::join_refused, "join_refused"},
    {NoticeKind::setting_overridden, "setting_overridden"},
    {NoticeKind::read_hedged, "read_hedged"},
    {NoticeKind::read_mismatched, "read_mismatched"},
    {NoticeKind::read_repaired, "read_repaired"},
    {NoticeKind::read_widened, "read_widened"},
    {NoticeKind::write_in_doubt, "write_in_doubt"},
    {NoticeKind::hint_kept, "hint_kept"},
    {NoticeKind::hint_refused, "hint_refused"},
    {NoticeKind::hint_damaged, "hint_damaged"},
    {NoticeKind::request_overloaded, "request_overloaded"},
    {NoticeKind::request_timed_out, "request_timed_out"},
    {NoticeKind::request_forwarded, "request_forwarded"},
    {NoticeKind::atomic_proposed, "atomic_proposed"},
    {NoticeKind::atomic_outbid, "atomic_outbid"},
    {NoticeKind::atomic_swept, "atomic_swept"},
    {NoticeKind::write_hedged, "write_hedged"},
    {NoticeKind::shed_for_disk, "shed_for_disk"},
    {NoticeKind::shed_for_cpu, "shed_for_cpu"},
    {NoticeKind::shed_for_link, "shed_for_link"},
    {NoticeKind::shed_for_key, "shed_for_key"},
    {NoticeKind::shed_for_replica, "shed_for_replica"},
    {NoticeKind::read_left_zone, "read_left_zone"},
    {NoticeKind::actor_doubted, "actor_doubted"},
    {NoticeKind::message_malformed, "message_malformed"},
    {NoticeKind::work_expired, "work_expired"},
    {NoticeKind::repair_looked, "repair_looked"},
    {NoticeKind::row_pulled, "row_pulled"},
    {NoticeKind::key_exchanged, "key_exchanged"},
    {NoticeKind::tree_built, "tree_built"},
    {NoticeKind::tree_wrong, "tree_wrong"},
    {NoticeKind::row_lost, "row_lost"},
    {NoticeKind::row_restored, "row_restored"},
    {NoticeKind::tombstone_reaped, "tombstone_reaped"},
    {NoticeKind::key_expired, "key_expired"},
    {NoticeKind::baseline_created, "baseline_created"},
    {NoticeKind::link_failed, "link_failed"},
    {NoticeKind::link_restored, "link_restored"},
    {NoticeKind::link_suspended, "link_suspended"},
    {NoticeKind::link_resumed, "link_resumed"},
    {NoticeKind::link_resynced, "link_resynced"},
    {NoticeKind::link_rows, "link_rows"},
    {NoticeKind::link_bytes, "link_bytes"},
    {NoticeKind::link_chunks_copied, "link_chunks_copied"},
    {NoticeKind::atomic_copied, "atomic_copied"},
    {NoticeKind::copies_compared, "copies_compared"},
    {NoticeKind::writes_discarded, "writes_discarded"},
    {NoticeKind::move_undone, "move_undone"},
    {NoticeKind::resumed_unchecked, "resumed_unchecked"},
    {NoticeKind::node_ready, "node_ready"},
    {NoticeKind::recovering, "recovering"},
    {NoticeKind::recovered, "recovered"},
    {NoticeKind::member_excluded, "member_excluded"},
    {NoticeKind::resynced, "resynced"},
    {NoticeKind::storage_poisoned, "storage_poisoned"},
    {NoticeKind::disk_full, "disk_full"},
    {NoticeKind::disk_has_room, "disk_has_room"},
    {NoticeKind::leaving, "leaving"},
    {NoticeKind::quorum_lost, "quorum_lost"},
    {NoticeKind::quorum_restored, "quorum_restored"},
});

constexpr bool are_notices_in_order() {
  for (std::size_t i = 0; i < notice_names.size(); ++i)
    if (static_cast<std::size_t>(notice_names[i].first) != i) return false;
  return true;
}
static_assert(are_notices_in_order(), "each NoticeKind has a name, in the order of the enumeration");

}  // namespace

std::string_view name_of(NoticeKind kind) {
  const auto index = static_cast<std::size_t>(kind);
  ensure(index < notice_names.size(), "a NoticeKind outside its enumeration");
  return notice_names[index].second;
}

}  // namespace starling::port
