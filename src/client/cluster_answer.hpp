#pragma once

#include "client/fields.hpp"
#include "starling/buckets.hpp"
#include "starling/users.hpp"

/// The fields of the results about nodes, the ring and the cluster's policy. kvcli's JSON has the same names.
namespace starling::client {

void name_fields(auto& field, api::Usage& usage) {
  field("keys", usage.keys);
  field("data_bytes", usage.data_bytes);
  field("disk_free_bytes", usage.disk_free_bytes);
  field("memory_bytes", usage.memory_bytes);
  field("memory_limit_bytes", usage.memory_limit_bytes);
  field("index_entries", usage.index_entries);
  field("index_capacity", usage.index_capacity);
  field("uptime_seconds", usage.uptime_seconds);
  field("written_bytes", usage.written_bytes);
  field("written_stored_bytes", usage.written_stored_bytes);
}

void name_fields(auto& field, api::Security& security) {
  field("mode", security.mode);
  field("key_fingerprints", security.key_fingerprints);
  field("plain_clients", security.plain_clients);
  field("plain_peers", security.plain_peers);
}

void name_fields(auto& field, api::Member& member) {
  field("id", member.id);
  field("name", member.name);
  field("zone", member.zone);
  field("machine", member.machine);
  field("state", member.state);
  field("peer", member.peer_address);
  field("client", member.client_address);
  field("generation", member.generation);
  field("incarnation", member.incarnation);
  field("weight", member.weight);
  field("in_ring", member.in_ring);
  field("self", member.self);
  field("slow_disk", member.slow_disk);
  field("standing", member.standing);
  field("release", member.release);
  field("usage", member.usage);
  field("security", member.security);
}

void name_fields(auto& field, api::RingInfo::Moving& moving) {
  field("partition", moving.partition);
  field("present", moving.present);
  field("next", moving.next);
}

void name_fields(auto& field, api::RingInfo& ring) {
  field("cluster_id", ring.cluster_id);
  field("epoch", ring.epoch);
  field("replicas", ring.replicas);
  field("members", ring.members);
  field("assignment", ring.assignment);
  field("stage", ring.stage);
  field("moving", ring.moving);
}

void name_fields(auto& field, api::Garbage& garbage) {
  field("kind", garbage.kind);
  field("amount", garbage.amount);
  field("waits_for", garbage.waits_for);
  field("text", garbage.text);
}

void name_fields(auto& field, api::Problem& problem) {
  field("what", problem.what);
  field("advice", problem.advice);
}

void name_fields(auto& field, api::ChangeStatus::Newcomer& newcomer) {
  field("node", newcomer.id);
  field("arriving", newcomer.arriving);
  field("arrived", newcomer.arrived);
  field("rows", newcomer.rows);
  field("bytes", newcomer.bytes);
  field("waits_for", newcomer.waits_for);
  field("silent", newcomer.silent);
}

void name_fields(auto& field, api::ChangeStatus& change) {
  field("stage", change.stage);
  field("moving", change.moving);
  field("since_ms", change.since);
  field("joining", change.joining);
  field("leaving", change.leaving);
  field("newcomers", change.newcomers);
}

void name_fields(auto& field, api::WaitingJoiner& joiner) {
  field("node", joiner.id);
  field("name", joiner.name);
  field("peer", joiner.peer_address);
}

void name_fields(auto& field, api::Status::CollectionSize& collection) {
  field("bucket", collection.bucket);
  field("name", collection.name);
  field("items", collection.items);
  field("bytes", collection.bytes);
}

void name_fields(auto& field, api::Status& status) {
  field("ready", status.ready);
  field("cluster_id", status.cluster_id);
  field("epoch", status.epoch);
  field("replicas", status.replicas);
  field("partitions", status.partitions);
  field("partitions_below_quorum", status.partitions_below_quorum);
  field("partitions_degraded", status.partitions_degraded);
  field("failures_tolerated", status.failures_tolerated);
  field("members", status.members);
  field("warnings", status.warnings);
  field("collections", status.collections);
  field("backup_age_ms", status.backup_age);
  field("users_age_ms", status.users_age);
  field("upgrade_finished", status.upgrade_finished);
  field("upgrade_pending", status.upgrade_pending);
  field("security", status.security);
  field.unless_nil("change", status.change);
  field("waiting", status.waiting);
  field("garbage", status.garbage);
  field("problems", status.problems);
}

void name_fields(auto& field, api::NodeInfo& info) {
  field("node", info.id);
  field("name", info.name);
  field("cluster_id", info.cluster_id);
  field("peer", info.peer_address);
  field("client", info.client_address);
  field("generation", info.generation);
  field("ready", info.ready);
  field("time_ms", info.time_ms);
  field("r", info.r);
  field("w", info.w);
}

void name_fields(auto& field, api::NodeStats& stats) { stats.counters.emplace_back(field.name, field.value.natural()); }

void name_fields(auto& field, api::Founded& founded) {
  field("cluster_id", founded.cluster_id);
  field("members", founded.members);
  field("partitions", founded.partitions);
  field("warnings", founded.warnings);
}

void name_fields(auto& field, api::ChangeReport::Move& move) {
  field("from", move.from);
  field("to", move.to);
  field("partitions", move.partitions);
  field("bytes", move.bytes);
}

void name_fields(auto& field, api::ChangeReport::Load& load) {
  field("node", load.id);
  field("name", load.name);
  field("zone", load.zone);
  field("before", load.before);
  field("after", load.after);
}

void name_fields(auto& field, api::ChangeReport& report) {
  field("epoch", report.epoch);
  field("moving", report.moving);
  field("moves_least", report.moves_least);
  field("further_changes", report.further_changes);
  field("zones_before", report.zones_before);
  field("zones_after", report.zones_after);
  field("moves", report.moves);
  field("loads", report.loads);
  field("may_be_lost", report.may_be_lost);
  field("alive_lately", report.alive_lately);
  field("warnings", report.warnings);
}

void name_fields(auto& field, api::ReconcileReport& report) {
  field("state", report.state);
  field("message", report.message);
  field("changed", report.changed);
  field("member", report.member);
  field("handed_over", report.handed_over);
}

void name_fields(auto& field, api::StopVerdict& verdict) {
  field("safe", verdict.safe);
  field("reason", verdict.reason);
  field("warnings", verdict.warnings);
}

void name_fields(auto& field, api::RepairStatus::Peer& peer) {
  field("node", peer.id);
  field("name", peer.name);
  field("reachable", peer.reachable);
  field("hints_owed", peer.hints_owed);
  field("owed_for_ms", peer.owed_for);
}

void name_fields(auto& field, api::RepairStatus::Copy& copy) {
  field("node", copy.node);
  field("verified_ms_ago", copy.verified);
  field("differs", copy.differs);
  field("bytes_fetched", copy.bytes_fetched);
  field("bytes_sent", copy.bytes_sent);
}

void name_fields(auto& field, api::RepairStatus::Partition& partition) {
  field("partition", partition.partition);
  field("copies", partition.copies);
  field("tombstones", partition.tombstones);
  field("waits_for", partition.waits_for);
}

void name_fields(auto& field, api::RepairStatus& status) {
  field("interval_ms", status.interval);
  field("kept_for_ms", status.kept_for);
  field("rows_pulled", status.rows_pulled);
  field("bytes_pulled", status.bytes_pulled);
  field("bytes_sent", status.bytes_sent);
  field("peers", status.peers);
  field("partitions", status.partitions);
}

void name_fields(auto& field, api::PolicyReport& report) {
  field("epoch", report.epoch);
  field("changed", report.changed);
  field("unaware", report.unaware);
}

void name_fields(auto& field, api::BucketInfo& bucket) {
  field("name", bucket.name);
  field("keys", bucket.keys);
  field("bytes", bucket.bytes);
  field("items", bucket.items);
  if (field.name == "conflicts") bucket.defaults.replace = field.value.bytes() == "latest";
  field("ttl_ms", bucket.defaults.ttl);
  field("r", bucket.defaults.r);
  field("w", bucket.defaults.w);
  if (field.name == "compression") bucket.defaults.compress = field.value.bytes() != "none";
  field("atomic_items", bucket.defaults.atomic_items);
}

void name_fields(auto& field, api::BucketList& list) {
  field("buckets", list.buckets);
  field("warning", list.warning);
}

void name_fields(auto& field, api::User& user) {
  field("name", user.name);
  field("read", user.grants.read);
  field("write", user.grants.write);
  field("read_all", user.grants.read_all);
  field("write_all", user.grants.write_all);
  field("roles", user.grants.roles);
  field("token_hash", user.token_hash);
  field.unless_nil("previous_token_hash", user.previous_token_hash);
  field("expires_ms", user.expires_ms);
  field("previous_expires_ms", user.previous_expires_ms);
  field("last_used_ms", user.last_used_ms);
  field("previous_last_used_ms", user.previous_last_used_ms);
}

struct UsersAnswer {
  std::vector<api::User> users;
  std::optional<std::vector<std::string>> unreported;  ///< absent before 0.5.0
};

void name_fields(auto& field, UsersAnswer& list) {
  field("users", list.users);
  field("unreported", list.unreported);
}

}  // namespace starling::client
