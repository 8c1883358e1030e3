#pragma once

#include "wire/fields.hpp"
#include "wire/site_codec.hpp"

/// The numbers and fields of site messages. The rules of fields.hpp apply.
namespace starling::wire {

// --- site_messages.hpp ---

auto fields(Of<SiteHeader> auto& m) { return list(m.sink, m.source, since(2, m.baselines)); }
auto fields(Of<ReplicaBoot> auto& m) { return std::tie(m.node, m.nonce); }
auto fields(Of<PartitionRead> auto& m) { return std::tie(m.partition, m.since, m.after, m.replica, m.skip, m.resync); }
auto fields(Of<PartitionPage> auto& m) {
  return list(m.partition, m.error, m.replica, m.seen, m.rows, m.complete_to, m.assumed, m.relayed, m.reaped,
              m.resync_held, m.bytes_left, m.known_actors, m.withheld, m.unconfirmed, since(2, m.error_key));
}
constexpr MessageKind kind(Type<SiteReadReply>) { return {1, "site_read_reply"}; }
auto fields(Of<SiteReadReply> auto& m) { return std::tie(m.pages, m.postponed); }
constexpr MessageKind kind(Type<SiteRead>) { return {0, "site_read"}; }
auto fields(Of<SiteRead> auto& m) { return std::tie(m.partitions, m.bytes_max, m.wait, m.direct); }
auto fields(Of<Delivery> auto& m) { return std::tie(m.site, m.time_ms); }
auto fields(Of<PartitionDots> auto& m) { return list(m.partition, m.seen, since(2, m.upstream)); }
auto fields(Of<Moment> auto& m) { return std::tie(m.boot, m.ms); }
auto fields(Of<Extensions> auto& m) {
  return std::tie(m.site, m.known_ms, m.touches, m.values, m.written_ms, m.dots, m.own_values, m.hops);
}
auto fields(Of<Confirmation> auto& m) {
  return list(m.partition, m.seen, m.delivered_ms, m.bytes_left, m.delivered_at, since(2, m.extensions));
}
auto fields(Of<Neighbours::Upstream> auto& m) { return std::tie(m.site, m.hops); }
auto fields(Of<Neighbours> auto& m) { return std::tie(m.served, m.upstream, m.paused); }
constexpr MessageKind kind(Type<SiteCheckpointReply>) { return {3, "site_checkpoint_reply"}; }
auto fields(Of<SiteCheckpointReply> auto& m) { return list(m.time_ms, m.began, m.partitions, since(2, m.neighbours)); }
constexpr MessageKind kind(Type<SiteCheckpoint>) { return {2, "site_checkpoint"}; }
auto fields(Of<SiteCheckpoint> auto& m) { return std::tie(m.confirmations); }
auto fields(Of<PartitionRows> auto& m) { return std::tie(m.partition, m.rows, m.base, m.offer, m.unclaimed); }
constexpr MessageKind kind(Type<Acknowledged>) { return {13, "acknowledged"}; }
auto fields(Of<Acknowledged> auto&) { return std::tie(); }

// --- feed_messages.hpp ---

constexpr MessageKind kind(Type<ReplicaReadReply>) { return {5, "replica_read_reply"}; }
auto fields(Of<ReplicaReadReply> auto& m) { return std::tie(m.found, m.write_stamp, m.held); }
constexpr MessageKind kind(Type<ReplicaRead>) { return {4, "replica_read"}; }
auto fields(Of<ReplicaRead> auto& m) { return std::tie(m.assumed_sites, m.partitions, m.bytes_max); }
constexpr MessageKind kind(Type<ReplicaHeldReply>) { return {7, "replica_held_reply"}; }
auto fields(Of<ReplicaHeldReply> auto& m) { return std::tie(m.held); }
constexpr MessageKind kind(Type<ReplicaHeld>) { return {6, "replica_held"}; }
auto fields(Of<ReplicaHeld> auto& m) { return std::tie(m.partition, m.version, m.after, m.last, m.required); }
constexpr MessageKind kind(Type<ReplicaSurveyReply>) { return {9, "replica_survey_reply"}; }
auto fields(Of<ReplicaSurveyReply> auto& m) { return std::tie(m.partitions); }
auto fields(Of<ReplicaSurvey::Partition> auto& m) { return std::tie(m.partition, m.version, m.known); }
constexpr MessageKind kind(Type<ReplicaSurvey>) { return {8, "replica_survey"}; }
auto fields(Of<ReplicaSurvey> auto& m) { return std::tie(m.partitions); }
auto fields(Of<ReplicaApplyReply::Partition> auto& m) {
  return list(m.partition, m.error, m.lacking, since(2, m.error_key));
}
constexpr MessageKind kind(Type<ReplicaApplyReply>) { return {11, "replica_apply_reply"}; }
auto fields(Of<ReplicaApplyReply> auto& m) { return std::tie(m.partitions); }
auto fields(Of<ReplicaApply::Partition> auto& m) { return std::tie(m.version, m.page); }
constexpr MessageKind kind(Type<ReplicaApply>) { return {10, "replica_apply"}; }
auto fields(Of<ReplicaApply> auto& m) { return std::tie(m.source, m.partitions); }
constexpr MessageKind kind(Type<ConsumerConfirmed>) { return {12, "consumer_confirmed"}; }
auto fields(Of<ConsumerConfirmed> auto& m) { return list(m.consumer, m.confirmations, since(2, m.bucket)); }
auto fields(Of<LinkDelivered::Partition> auto& m) { return list(m.partition, m.time_ms, since(2, m.upstream)); }
constexpr MessageKind kind(Type<LinkDelivered>) { return {14, "link_delivered"}; }
auto fields(Of<LinkDelivered> auto& m) { return list(m.source, m.partitions, since(2, m.neighbours)); }
constexpr MessageKind kind(Type<AwaitWrite>) { return {15, "await_write"}; }
auto fields(Of<AwaitWrite> auto& m) { return std::tie(m.stamp, m.wait, m.registers_only); }

// --- changes.hpp ---

auto fields(Of<ChangeFilter> auto& m) { return std::tie(m.registers_only, m.only_listed, m.buckets); }
auto fields(Of<Change> auto& m) {
  return list(m.key, m.deleted, m.values, m.deadlines, m.version, m.type, since(2, m.receipts));
}
auto fields(Of<PartitionPosition> auto& m) { return std::tie(m.partition, m.position); }
auto fields(Of<PartitionChanges> auto& m) {
  return std::tie(m.partition, m.error, m.changes, m.position, m.first_pass, m.reached, m.behind);
}
constexpr MessageKind kind(Type<SiteChangesReply>) { return {17, "site_changes_reply"}; }
auto fields(Of<SiteChangesReply> auto& m) {
  return list(m.partitions, m.time_ms, m.epoch, m.version_max, since(2, m.has_kept_deletes),
              since(2, m.running_since_ms));
}
constexpr MessageKind kind(Type<SiteChanges>) { return {16, "site_changes"}; }
auto fields(Of<SiteChanges> auto& m) { return std::tie(m.partitions, m.filter, m.bytes_max, m.wait); }
auto fields(Of<NameSearch> auto& m) {
  return std::tie(m.partition, m.version, m.since, m.known, m.after, m.names_max, m.unsettled);
}
auto fields(Of<FoundNames> auto& m) {
  return std::tie(m.error, m.keys, m.complete_to, m.seen, m.lacks_deletes, m.holds_unsettled);
}
auto fields(Of<WriteCount> auto& m) { return std::tie(m.boot, m.count); }
auto fields(Of<ChangedPartitions::Partition> auto& m) { return std::tie(m.id, m.count); }
auto fields(Of<ChangedPartitions> auto& m) { return std::tie(m.as_of, m.epoch, m.partitions); }
constexpr MessageKind kind(Type<FindNamesReply>) { return {19, "find_names_reply"}; }
auto fields(Of<FindNamesReply> auto& m) {
  return list(m.partitions, m.write_stamp, m.highest_round, since(2, m.running_since_ms), since(2, m.changed));
}
constexpr MessageKind kind(Type<FindNames>) { return {18, "find_names"}; }
auto fields(Of<FindNames> auto& m) { return list(m.searches, m.filter, since(2, m.known), since(2, m.wait)); }

// --- home_messages.hpp ---

constexpr MessageKind kind(Type<SiteHomesReply>) { return {21, "site_homes_reply"}; }
auto fields(Of<SiteHomesReply> auto& m) {
  return list(m.homes, m.epoch, m.time_ms, since(2, m.latest_ms), since(2, m.crossed_ms), since(2, m.pending_resume));
}
constexpr MessageKind kind(Type<SiteHomes>) { return {20, "site_homes"}; }
auto fields(Of<SiteHomes> auto& m) { return list(m.known, m.homes, m.expected, m.adds_link, since(2, m.crossed_ms)); }
constexpr MessageKind kind(Type<AtomicBucketsReply>) { return {23, "atomic_buckets_reply"}; }
auto fields(Of<AtomicBucketsReply> auto& m) { return list(m.buckets, m.with_items, since(2, m.uncopied)); }
constexpr MessageKind kind(Type<AtomicBuckets>) { return {22, "atomic_buckets"}; }
auto fields(Of<AtomicBuckets> auto&) { return std::tie(); }
auto fields(Of<Copied> auto& m) {
  return list(m.partition, m.time_ms, m.epoch, m.version_max, since(2, m.age_ms), since(2, m.skew_ms));
}
constexpr MessageKind kind(Type<CopyProgressReply>) { return {25, "copy_progress_reply"}; }
auto fields(Of<CopyProgressReply> auto& m) { return std::tie(m.partitions); }
constexpr MessageKind kind(Type<CopyProgress>) { return {24, "copy_progress"}; }
auto fields(Of<CopyProgress> auto& m) { return std::tie(m.source, m.epoch); }
constexpr MessageKind kind(Type<DrainWrites>) { return {36, "drain_writes", 2}; }
auto fields(Of<DrainWrites> auto& m) { return std::tie(m.homes); }

// --- link_messages.hpp ---

auto fields(Of<BucketRules> auto& m) { return std::tie(m.bucket, m.replace, m.ttl_ms, m.atomic_items); }
constexpr MessageKind kind(Type<SiteHelloReply>) { return {27, "site_hello_reply"}; }
auto fields(Of<SiteHelloReply> auto& m) {
  return list(m.cluster, m.partitions, m.consumer, m.members, m.buckets, m.seen, since(2, m.neighbours));
}
constexpr MessageKind kind(Type<SiteHello>) { return {26, "site_hello"}; }
auto fields(Of<SiteHello> auto& m) { return std::tie(m.inspect, m.subscribe); }
constexpr MessageKind kind(Type<SiteChunkReply>) { return {29, "site_chunk_reply"}; }
auto fields(Of<SiteChunkReply> auto& m) { return std::tie(m.chunk, m.compressed); }
constexpr MessageKind kind(Type<SiteChunk>) { return {28, "site_chunk"}; }
auto fields(Of<SiteChunk> auto& m) { return std::tie(m.key); }
auto fields(Of<WriteDigest> auto& m) {
  return list(m.actor, m.n, m.hlc, since(2, m.hidden), since(2, m.is_kept), since(2, m.is_awaited), since(2, m.toucher),
              since(2, m.touch_n));
}
auto fields(Of<RowDigest> auto& m) { return std::tie(m.key, m.content, m.writes); }
constexpr MessageKind kind(Type<SiteDigestsReply>) { return {31, "site_digests_reply"}; }
auto fields(Of<SiteDigestsReply> auto& m) { return std::tie(m.rows, m.reached, m.matches); }
constexpr MessageKind kind(Type<SiteDigests>) { return {30, "site_digests"}; }
auto fields(Of<SiteDigests> auto& m) {
  return list(m.partition, m.ranges, m.sum, since(2, m.with_hidden), since(2, m.standbys));
}
constexpr MessageKind kind(Type<Relayed<SiteHello>>) { return {37, "relayed_hello", 2}; }
auto fields(Of<Relayed<SiteHello>> auto& m) { return std::tie(m.path, m.request); }
constexpr MessageKind kind(Type<Relayed<SiteDigests>>) { return {38, "relayed_digests", 2}; }
auto fields(Of<Relayed<SiteDigests>> auto& m) { return std::tie(m.path, m.request); }
constexpr MessageKind kind(Type<SiteCompared>) { return {39, "site_compared", 2}; }
auto fields(Of<SiteCompared> auto& m) { return std::tie(m.resume, m.objection); }
constexpr MessageKind kind(Type<SiteBaselinesReply>) { return {41, "site_baselines_reply", 2}; }
auto fields(Of<SiteBaselinesReply> auto& m) { return std::tie(m.updates, m.digest); }
constexpr MessageKind kind(Type<SiteBaselines>) { return {40, "site_baselines", 2}; }
auto fields(Of<SiteBaselines> auto& m) { return std::tie(m.held); }
constexpr MessageKind kind(Type<LinkProgressReply>) { return {33, "link_progress_reply"}; }
auto fields(Of<LinkProgressReply> auto& m) { return list(m.now, m.partitions, m.problem, m.refused, since(2, m.key)); }
constexpr MessageKind kind(Type<LinkProgress>) { return {32, "link_progress"}; }
auto fields(Of<LinkProgress> auto& m) { return std::tie(m.site, m.consumer); }
constexpr MessageKind kind(Type<LinkResyncReply>) { return {35, "link_resync_reply"}; }
auto fields(Of<LinkResyncReply> auto& m) { return std::tie(m.started); }
constexpr MessageKind kind(Type<LinkResync>) { return {34, "link_resync"}; }
auto fields(Of<LinkResync> auto& m) { return std::tie(m.source, m.partitions); }

}  // namespace starling::wire
