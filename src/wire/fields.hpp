#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "causal/offer.hpp"
#include "wire/messages.hpp"
#include "wire/version.hpp"

/// What travels between nodes, said once for both encoding and decoding: the number of each kind of message, its fields
/// in the order in which they are sent, and since which version of the peer protocol they exist. A message is the array
/// [number, field, ...], any other struct the array [field, ...].
///
/// Numbers are never changed and never used again. A new message takes the next one and names its version; a new field
/// goes to the end of its list, as since(version, m.field). tests/golden holds the bytes of each version against this.
namespace starling::wire {

template <class T, class Struct>
concept Of = std::is_same_v<std::remove_const_t<T>, Struct>;
template <class Struct>
using Type = std::type_identity<Struct>;

struct MessageKind {
  std::uint32_t number{};
  std::string_view name;          ///< in counters
  Version since{oldest_version};  ///< a node that speaks only earlier ones is not sent it
};

/// A field that messages have since `version`. An older peer gets the message without it, and what an older peer sends
/// leaves the field as its struct makes it.
template <class T>
struct Since {
  Version version;
  T& field;
};
template <class T>
Since<T> since(Version version, T& field) {
  return {version, field};
}
/// std::tie for fields of which some are younger.
template <class... Field>
std::tuple<Field...> list(Field&&... fields) {
  return {std::forward<Field>(fields)...};
}
template <class T>
constexpr bool exists(const T&, Version) {
  return true;
}
template <class T>
constexpr bool exists(const Since<T>& field, Version version) {
  return version >= field.version;
}
template <class... Field>
constexpr std::uint32_t count_fields(const std::tuple<Field...>& fields, Version version) {
  return std::apply([&](const auto&... field) { return (0U + ... + unsigned{exists(field, version)}); }, fields);
}

constexpr MessageKind kind(Type<ReadRequest>) { return {0, "read_request"}; }
auto fields(Of<ReadRequest> auto& m) {
  return list(m.request, m.epoch, m.partition, m.key, m.full, m.ttl, since(4, m.write_id), since(6, m.outline));
}
auto fields(Of<storage::UnreceivedActor> auto& m) { return std::tie(m.actor, m.age_ms); }
constexpr MessageKind kind(Type<ReadReply>) { return {1, "read_reply"}; }
auto fields(Of<ReadReply> auto& m) {
  return list(m.request, m.error, m.digest, m.object, since(3, m.verified), since(4, m.write_replaced),
              since(5, m.remembered_ms), since(5, m.reaped_ms), since(5, m.received_ms), since(6, m.unreceived),
              since(6, m.is_outline), since(6, m.found_nothing));
}
constexpr MessageKind kind(Type<MergeRequest>) { return {2, "merge_request"}; }
auto fields(Of<MergeRequest> auto& m) {
  return list(m.request, m.epoch, m.partition, m.key, m.object, m.ttl, m.background, since(3, m.authoritative));
}
constexpr MessageKind kind(Type<MergeReply>) { return {3, "merge_reply"}; }
auto fields(Of<MergeReply> auto& m) { return list(m.request, m.error, since(5, m.confirms_deadlines)); }
constexpr MessageKind kind(Type<StandInRequest>) { return {31, "stand_in_request"}; }
auto fields(Of<StandInRequest> auto& m) {
  return std::tie(m.request, m.epoch, m.partition, m.key, m.object, m.target, m.ttl);
}
auto fields(Of<QuorumLevel> auto& m) { return std::tie(m.kind, m.number); }
constexpr MessageKind kind(Type<ForwardWrite>) { return {4, "forward_write"}; }
auto fields(Of<ForwardWrite> auto& m) {
  return list(m.request, m.epoch, m.partition, m.key, m.tombstone, m.value, m.context, m.w, m.client_request, m.hlc,
              m.sloppy, m.ttl, since(4, m.flags), since(4, m.expires), since(4, m.confirm_by), since(4, m.base),
              since(5, m.recorded), since(5, m.repeat));
}
auto fields(Of<WriteResult> auto& m) { return std::tie(m.error, m.siblings, m.context, m.acked, m.stand_ins); }
constexpr MessageKind kind(Type<ForwardReply>) { return {5, "forward_reply"}; }
auto fields(Of<ForwardReply> auto& m) { return std::tie(m.request, m.result); }
constexpr MessageKind kind(Type<BackupReport>) { return {61, "backup_report", 5}; }
auto fields(Of<BackupReport> auto& m) { return std::tie(m.serial, m.begun_ms); }

constexpr MessageKind kind(Type<ScanRequest>) { return {6, "scan_request"}; }
auto fields(Of<ScanRequest> auto& m) {
  return list(m.request, m.epoch, m.partition, m.after, m.prefix, m.rows_max, m.bytes_max, m.ttl, since(4, m.first),
              since(4, m.names_only), since(5, m.ranges), since(5, m.summary), since(5, m.clients_only),
              since(5, m.last), since(5, m.known), since(5, m.items), since(6, m.pass), since(6, m.collections));
}
auto fields(Of<Row> auto& m) { return std::tie(m.key, m.object); }
constexpr MessageKind kind(Type<ScanReply>) { return {7, "scan_reply"}; }
auto fields(Of<ScanReply> auto& m) {
  return list(m.request, m.error, m.rows, m.complete_to, since(5, m.absent), since(5, m.verified), since(5, m.summary),
              since(5, m.confirmed), since(5, m.seen), since(6, m.lacks_deletes), since(6, m.holds_unsettled),
              since(7, m.actor), since(7, m.counter));
}
constexpr MessageKind kind(Type<ItemsChanged>) { return {67, "items_changed", 5}; }
auto fields(Of<ItemsChanged> auto& m) { return list(m.collection, since(6, m.range)); }

constexpr MessageKind kind(Type<BaselinesHeld>) { return {75, "baselines_held", 7}; }
auto fields(Of<BaselinesHeld> auto& m) { return std::tie(m.digest, m.names, m.reply_wanted); }
constexpr MessageKind kind(Type<BaselinesRequest>) { return {76, "baselines_request", 7}; }
auto fields(Of<BaselinesRequest> auto& m) { return std::tie(m.names); }
constexpr MessageKind kind(Type<BaselinesReply>) { return {77, "baselines_reply", 7}; }
auto fields(Of<BaselinesReply> auto& m) { return std::tie(m.update); }

constexpr MessageKind kind(Type<FlowMark>) { return {68, "flow_mark", 6}; }
auto fields(Of<FlowMark> auto& m) { return std::tie(m.number); }
constexpr MessageKind kind(Type<FlowAck>) { return {69, "flow_ack", 6}; }
auto fields(Of<FlowAck> auto& m) { return std::tie(m.number, m.stored, m.busy); }

constexpr MessageKind kind(Type<FeedRequest>) { return {73, "feed_request", 6}; }
auto fields(Of<FeedRequest> auto& m) { return std::tie(m.request, m.epoch, m.payload, m.background); }
constexpr MessageKind kind(Type<FeedReply>) { return {74, "feed_reply", 6}; }
auto fields(Of<FeedReply> auto& m) { return std::tie(m.request, m.error, m.epoch, m.payload, m.background); }

auto fields(Of<ActorCheck::Claim> auto& m) { return std::tie(m.partition, m.actor, m.counter); }
constexpr MessageKind kind(Type<ActorCheck>) { return {8, "actor_check"}; }
auto fields(Of<ActorCheck> auto& m) { return list(m.request, m.claims, since(6, m.serving)); }
constexpr MessageKind kind(Type<ActorCheckReply>) { return {9, "actor_check_reply"}; }
auto fields(Of<ActorCheckReply> auto& m) {
  return list(m.request, m.error, m.ahead, since(3, m.acknowledged), since(6, m.vouches), since(7, m.knows_readers));
}
constexpr MessageKind kind(Type<RingFetch>) { return {10, "ring_fetch"}; }
auto fields(Of<RingFetch> auto& m) { return list(since(7, m.with_chain)); }
constexpr MessageKind kind(Type<RingIs>) { return {11, "ring_is"}; }
auto fields(Of<RingIs> auto& m) {
  return list(m.ring, since(7, m.chain), since(7, m.with_chain), since(7, m.has_chain));
}
constexpr MessageKind kind(Type<EpochReport>) { return {46, "epoch_report", 4}; }
auto fields(Of<EpochReport> auto& m) { return std::tie(m.epoch, m.reply_wanted); }

constexpr MessageKind kind(Type<FoundingProbe>) { return {12, "founding_probe"}; }
auto fields(Of<FoundingProbe> auto& m) { return std::tie(m.request); }
constexpr MessageKind kind(Type<FoundingProbeReply>) { return {13, "founding_reply"}; }
auto fields(Of<FoundingProbeReply> auto& m) {
  return list(m.request, m.node, m.name, m.zone, m.weight, m.cluster, m.peer, since(4, m.speaks), since(4, m.machine),
              since(5, m.expects_cluster), since(6, m.installation), since(6, m.unfounded));
}
auto fields(Of<FoundingPropose::Contact> auto& m) { return std::tie(m.node, m.peer); }
constexpr MessageKind kind(Type<FoundingPropose>) { return {14, "founding_propose"}; }
auto fields(Of<FoundingPropose> auto& m) { return std::tie(m.request, m.founder, m.ring, m.secret, m.contacts); }
constexpr MessageKind kind(Type<FoundingVote>) { return {15, "founding_vote"}; }
auto fields(Of<FoundingVote> auto& m) { return std::tie(m.request, m.accepted, m.reason); }
constexpr MessageKind kind(Type<FoundingQuery>) { return {16, "founding_query"}; }
auto fields(Of<FoundingQuery> auto& m) { return std::tie(m.cluster); }
constexpr MessageKind kind(Type<FoundingDecision>) { return {17, "founding_decision"}; }
auto fields(Of<FoundingDecision> auto& m) { return std::tie(m.cluster, m.outcome); }

auto fields(Of<Ballot> auto& m) { return std::tie(m.round, m.node); }
constexpr MessageKind kind(Type<PaxosPrepare>) { return {32, "paxos_prepare"}; }
auto fields(Of<PaxosPrepare> auto& m) { return std::tie(m.epoch, m.ballot); }
constexpr MessageKind kind(Type<PaxosPromise>) { return {33, "paxos_promise"}; }
auto fields(Of<PaxosPromise> auto& m) { return std::tie(m.epoch, m.ballot, m.promised, m.accepted, m.ring); }
constexpr MessageKind kind(Type<PaxosAccept>) { return {34, "paxos_accept"}; }
auto fields(Of<PaxosAccept> auto& m) { return std::tie(m.epoch, m.ballot, m.ring); }
constexpr MessageKind kind(Type<PaxosAccepted>) { return {35, "paxos_accepted"}; }
auto fields(Of<PaxosAccepted> auto& m) { return std::tie(m.epoch, m.ballot, m.promised); }
auto fields(Of<WitnessedVote> auto& m) { return std::tie(m.epoch, m.promised, m.accepted); }
constexpr MessageKind kind(Type<VoterReport>) { return {59, "voter_report", 5}; }
auto fields(Of<VoterReport> auto& m) { return std::tie(m.epoch, m.ring_hash, m.admitted, m.last_vote, m.reply_wanted); }
constexpr MessageKind kind(Type<JoinAsk>) { return {36, "join_ask"}; }
auto fields(Of<JoinAsk> auto& m) {
  return list(m.node, m.name, m.zone, m.weight, m.peer, m.at_once, since(4, m.speaks), since(4, m.machine),
              since(5, m.announces_name), since(5, m.usage), since(6, m.takes_over), since(6, m.installation),
              since(6, m.node_count));
}
constexpr MessageKind kind(Type<JoinInvite>) { return {37, "join_invite"}; }
auto fields(Of<JoinInvite> auto& m) { return std::tie(m.contacts); }
constexpr MessageKind kind(Type<JoinWelcome>) { return {38, "join_welcome"}; }
auto fields(Of<JoinWelcome> auto& m) {
  return list(m.ring, m.secret, m.founder, m.contacts, since(4, m.held), since(6, m.installation));
}
constexpr MessageKind kind(Type<ChangeReport>) { return {39, "change_report"}; }
auto fields(Of<ChangeReport> auto& m) {
  return std::tie(m.epoch, m.arriving, m.arrived, m.rows, m.bytes, m.leftovers, m.reply_wanted, m.waits_for);
}

constexpr MessageKind kind(Type<LineageAsk>) { return {42, "lineage_ask"}; }
auto fields(Of<LineageAsk> auto& m) { return std::tie(m.request, m.base, m.ring); }
constexpr MessageKind kind(Type<LineageReply>) { return {43, "lineage_reply"}; }
auto fields(Of<LineageReply> auto& m) {
  return list(m.request, m.refusal, since(5, m.incarnation), since(6, m.revoked));
}

auto fields(Of<MemberUpdate> auto& m) {
  return list(m.node, m.generation, m.nonce, m.incarnation, m.state, m.accusers, m.name, m.zone, m.weight, m.peer,
              m.client, since(2, m.speaks), since(2, m.release), since(4, m.machine), since(6, m.http));
}
constexpr MessageKind kind(Type<Ping>) { return {0, "ping"}; }
auto fields(Of<Ping> auto& m) { return std::tie(m.sequence, m.target); }
constexpr MessageKind kind(Type<PingRequest>) { return {1, "ping_request"}; }
auto fields(Of<PingRequest> auto& m) { return std::tie(m.sequence, m.target, m.address, m.remaining); }
constexpr MessageKind kind(Type<Ack>) { return {2, "ack"}; }
auto fields(Of<Ack> auto& m) { return std::tie(m.sequence); }
constexpr MessageKind kind(Type<Nack>) { return {3, "nack"}; }
auto fields(Of<Nack> auto& m) { return std::tie(m.sequence); }
constexpr MessageKind kind(Type<Gossip>) { return {4, "gossip"}; }
auto fields(Of<Gossip> auto&) { return std::tie(); }
constexpr MessageKind kind(Type<WrongCluster>) { return {5, "wrong_cluster"}; }
auto fields(Of<WrongCluster> auto&) { return std::tie(); }
auto fields(Of<Datagram> auto& m) { return std::tie(m.cluster, m.from, m.epoch, m.body, m.updates); }

constexpr MessageKind kind(Type<StreamPing>) { return {18, "stream_ping"}; }
auto fields(Of<StreamPing> auto& m) { return list(m.sequence, since(2, m.padding)); }
constexpr MessageKind kind(Type<StreamAck>) { return {19, "stream_ack"}; }
auto fields(Of<StreamAck> auto& m) { return std::tie(m.sequence); }
constexpr MessageKind kind(Type<PushPull>) { return {20, "push_pull"}; }
auto fields(Of<PushPull> auto& m) { return std::tie(m.reply_wanted, m.epoch, m.members); }

auto fields(Of<Security> auto& m) {
  return std::tie(m.mode, m.key_fingerprints, m.plain_clients, m.plain_peers, m.problems);
}
auto fields(Of<UnreferencedChunks> auto& m) { return std::tie(m.replaced_bytes, m.other_bytes, m.counted_ms); }
auto fields(Of<storage::CollectionSize> auto& m) { return std::tie(m.bucket, m.name, m.token, m.items, m.bytes); }
auto fields(Of<Backlog> auto& m) { return std::tie(m.member, m.hints, m.age_ms); }
auto fields(Of<RequestLoad> auto& m) { return std::tie(m.requests, m.failed, m.shed, m.latencies); }
auto fields(Of<RepairSummary> auto& m) { return std::tie(m.pairs, m.verified, m.differing, m.fetched_bytes); }
auto fields(Of<ClusterEvent> auto& m) { return std::tie(m.time_ms, m.id, m.text); }
auto fields(Of<LinkReport> auto& m) {
  return list(m.name, m.consumer, m.partitions, m.lag_ms, m.lag_bytes, m.catching_up, m.resyncing, m.problem, m.refused,
              m.differing_buckets, since(7, m.key), since(7, m.silent_ms), since(7, m.skew_ms),
              since(7, m.has_discarded), since(7, m.unread));
}
auto fields(Of<Usage> auto& m) {
  return list(m.keys, m.data_bytes, m.disk_free_bytes, m.memory_bytes, m.memory_limit_bytes, m.index_entries,
              m.index_capacity, m.uptime_seconds, m.disk_full, m.out_of_inodes, since(4, m.security),
              since(5, m.tombstones), since(5, m.expired), since(5, m.hints), since(5, m.chunks), since(5, m.warnings),
              since(5, m.written_bytes), since(5, m.written_stored_bytes), since(5, m.collections),
              since(6, m.overload), since(6, m.backlogs), since(6, m.transfer_stalled_ms), since(6, m.load),
              since(6, m.repair));
}
auto fields(Of<Settings> auto& m) {
  return std::tie(m.replicas, m.partitions, m.expected_nodes, m.read, m.write, m.probe_period, m.durable);
}
auto fields(Of<TokenUse> auto& m) { return std::tie(m.token, m.unix_ms); }
auto fields(Of<ErasureReport> auto& m) {
  return std::tie(m.ordered_ms, m.delivered_ms, m.rows_ms, m.files_ms, m.cluster_ms, m.tried_ms, m.stalled,
                  m.waits_for, m.reason);
}
constexpr MessageKind kind(Type<Reach>) { return {44, "reach", 2}; }
auto fields(Of<Reach> auto& m) {
  return list(m.missed, m.reply_wanted, since(3, m.usage), since(3, m.lost_rows), since(5, m.recovering),
              since(5, m.limitation), since(5, m.epoch), since(5, m.settings), since(5, m.survey),
              since(5, m.ring_pending), since(5, m.token_uses), since(6, m.events_digest), since(6, m.events),
              since(6, m.links), since(7, m.erasure));
}

constexpr MessageKind kind(Type<CommitLatency>) { return {45, "commit_latency", 3}; }
auto fields(Of<CommitLatency> auto& m) { return std::tie(m.mean, m.slow, m.reply_wanted); }
constexpr MessageKind kind(Type<ClockProbe>) { return {47, "clock_probe", 4}; }
auto fields(Of<ClockProbe> auto& m) { return std::tie(m.boot_nonce, m.sent, m.sent_unix_ms); }
constexpr MessageKind kind(Type<ClockReply>) { return {48, "clock_reply", 4}; }
auto fields(Of<ClockReply> auto& m) { return list(m.probe, m.unix_ms, since(5, m.voted)); }

constexpr MessageKind kind(Type<HandoffOffer>) { return {21, "handoff_offer"}; }
auto fields(Of<HandoffOffer> auto& m) { return std::tie(m.request, m.hints); }
constexpr MessageKind kind(Type<HandoffGrant>) { return {22, "handoff_grant"}; }
auto fields(Of<HandoffGrant> auto& m) { return std::tie(m.request, m.credits, m.delay); }

constexpr MessageKind kind(Type<RepairMarks>) { return {23, "repair_marks"}; }
auto fields(Of<RepairMarks> auto& m) { return std::tie(m.request, m.epoch, m.marks); }
auto fields(Of<RepairView> auto& m) { return std::tie(m.partition, m.seen, m.tree_built, m.root); }
constexpr MessageKind kind(Type<RepairViews>) { return {24, "repair_views"}; }
auto fields(Of<RepairViews> auto& m) {
  return std::tie(m.request, m.error, m.epoch, m.views_wanted, m.compared, m.views);
}
constexpr MessageKind kind(Type<PullRequest>) { return {25, "pull_request"}; }
auto fields(Of<PullRequest> auto& m) {
  return list(m.request, m.epoch, m.partition, m.seen, m.after, m.bytes_max, m.whole, m.ttl, since(5, m.lists_held),
              since(5, m.stale_before));
}
constexpr MessageKind kind(Type<PullReply>) { return {26, "pull_reply"}; }
auto fields(Of<PullReply> auto& m) {
  return list(m.request, m.error, m.seen, m.rows, m.complete_to, since(5, m.held), since(5, m.old_keys),
              since(5, m.stale), since(5, m.busy), since(6, m.reaped));
}
constexpr MessageKind kind(Type<BarrierPassed>) { return {62, "barrier_passed", 5}; }
auto fields(Of<BarrierPassed> auto& m) { return std::tie(m.epoch); }
constexpr MessageKind kind(Type<Reclaim>) { return {63, "reclaim", 5}; }
auto fields(Of<Reclaim> auto&) { return std::tie(); }
constexpr MessageKind kind(Type<ExpiryCheck>) { return {64, "expiry_check", 5}; }
auto fields(Of<ExpiryCheck> auto& m) { return std::tie(m.request, m.epoch, m.round, m.keys); }
constexpr MessageKind kind(Type<ExpiryMerge>) { return {65, "expiry_merge", 5}; }
auto fields(Of<ExpiryMerge> auto& m) { return std::tie(m.request, m.epoch, m.round, m.rows); }
constexpr MessageKind kind(Type<ExpiryReply>) { return {66, "expiry_reply", 5}; }
auto fields(Of<ExpiryReply> auto& m) { return std::tie(m.request, m.digests); }
constexpr MessageKind kind(Type<SumsRequest>) { return {27, "sums_request"}; }
auto fields(Of<SumsRequest> auto& m) { return std::tie(m.request, m.epoch, m.partition, m.bits, m.nodes, m.ttl); }
constexpr MessageKind kind(Type<SumsReply>) { return {28, "sums_reply"}; }
auto fields(Of<SumsReply> auto& m) { return std::tie(m.request, m.error, m.sums); }
constexpr MessageKind kind(Type<DigestsRequest>) { return {29, "digests_request"}; }
auto fields(Of<DigestsRequest> auto& m) {
  return std::tie(m.request, m.epoch, m.partition, m.bits, m.leaf, m.after, m.ttl);
}
auto fields(Of<DigestsReply::Row> auto& m) { return std::tie(m.key, m.digest); }
constexpr MessageKind kind(Type<DigestsReply>) { return {30, "digests_reply"}; }
auto fields(Of<DigestsReply> auto& m) { return std::tie(m.request, m.error, m.rows, m.complete_to); }

constexpr MessageKind kind(Type<LeftoverOffer>) { return {40, "leftover_offer"}; }
auto fields(Of<LeftoverOffer> auto& m) { return std::tie(m.request, m.epoch, m.views); }
constexpr MessageKind kind(Type<LeftoverReply>) { return {41, "leftover_reply"}; }
auto fields(Of<LeftoverReply> auto& m) { return std::tie(m.request, m.error, m.covered); }

auto fields(Of<AtomicOperation> auto& m) {
  return list(m.kind, m.value, m.addend, m.if_version, m.ttl_ms, m.keep_ttl, m.version_min, m.request_id, m.expires,
              m.retry_age_ms, since(5, m.session), since(5, m.sequence), since(5, m.queue_ms), since(5, m.if_value),
              since(5, m.wants_receipts), since(5, m.receipts), since(5, m.type), since(7, m.adjacent_ids_ms));
}
auto fields(Of<AtomicResult> auto& m) {
  return list(m.applied, m.version, m.value, m.ttl_ms, m.expires, m.now_ms, since(5, m.receipts), since(5, m.type),
              since(5, m.stamp));
}
auto fields(Of<AtomicReceipt> auto& m) { return list(m.fingerprint, m.version, m.counter, since(6, m.reply)); }
constexpr MessageKind kind(Type<AtomicForward>) { return {49, "atomic_forward", 4}; }
auto fields(Of<AtomicForward> auto& m) {
  return list(m.request, m.epoch, m.key, m.operation, m.ttl, since(5, m.subscribes));
}
constexpr MessageKind kind(Type<AtomicOutcome>) { return {50, "atomic_outcome", 4}; }
auto fields(Of<AtomicOutcome> auto& m) { return std::tie(m.request, m.error, m.result); }
constexpr MessageKind kind(Type<AtomicPrepare>) { return {51, "atomic_prepare", 4}; }
auto fields(Of<AtomicPrepare> auto& m) {
  return list(m.request, m.epoch, m.key, m.round, m.known, m.fingerprints, since(5, m.subscribers));
}
constexpr MessageKind kind(Type<AtomicPromise>) { return {52, "atomic_promise", 4}; }
auto fields(Of<AtomicPromise> auto& m) {
  return list(m.request, m.error, m.outbid, m.object, m.settled, m.verified, m.receipts, m.remembered_ms,
              since(6, m.after_crash), since(6, m.cached_ms));
}
constexpr MessageKind kind(Type<AtomicAccept>) { return {53, "atomic_accept", 4}; }
auto fields(Of<AtomicAccept> auto& m) {
  return list(m.request, m.epoch, m.key, m.round, m.object, m.receipts, m.may_use_reserve, since(5, m.reused));
}
constexpr MessageKind kind(Type<AtomicAccepted>) { return {54, "atomic_accepted", 4}; }
auto fields(Of<AtomicAccepted> auto& m) { return list(m.request, m.error, m.outbid, since(5, m.floor)); }
constexpr MessageKind kind(Type<AtomicReceipts>) { return {70, "atomic_receipts", 6}; }
auto fields(Of<AtomicReceipts> auto& m) { return std::tie(m.receipts); }
constexpr MessageKind kind(Type<AtomicConfirm>) { return {71, "atomic_confirm", 6}; }
auto fields(Of<AtomicConfirm> auto& m) {
  return std::tie(m.request, m.epoch, m.key, m.digest, m.needs_proof, m.is_repeat);
}
constexpr MessageKind kind(Type<AtomicConfirmed>) { return {72, "atomic_confirmed", 6}; }
auto fields(Of<AtomicConfirmed> auto& m) { return std::tie(m.request, m.error, m.confirmed); }
constexpr MessageKind kind(Type<AtomicChanged>) { return {60, "atomic_changed", 5}; }
auto fields(Of<AtomicChanged> auto& m) { return std::tie(m.token); }
constexpr MessageKind kind(Type<AtomicSync>) { return {55, "atomic_sync", 4}; }
auto fields(Of<AtomicSync> auto& m) { return std::tie(m.request, m.cursor, m.gained); }
auto fields(Of<AtomicSyncReply::Vote> auto& m) { return std::tie(m.partition, m.actor, m.counter); }
auto fields(Of<AtomicSyncReply::Cached> auto& m) { return std::tie(m.partition, m.receipt); }
constexpr MessageKind kind(Type<AtomicSyncReply>) { return {56, "atomic_sync_reply", 4}; }
auto fields(Of<AtomicSyncReply> auto& m) {
  return std::tie(m.request, m.round, m.last_vote, m.receipts, m.cursor, m.remembered_ms);
}

constexpr MessageKind kind(Type<BucketSizesRequest>) { return {57, "bucket_sizes_request", 4}; }
auto fields(Of<BucketSizesRequest> auto& m) { return std::tie(m.request, m.ttl); }
auto fields(Of<BucketSize> auto& m) { return list(m.name, m.keys, m.bytes, since(5, m.items)); }
constexpr MessageKind kind(Type<BucketSizesReply>) { return {58, "bucket_sizes_reply", 4}; }
auto fields(Of<BucketSizesReply> auto& m) { return std::tie(m.request, m.error, m.buckets, m.truncated); }

auto fields(Of<causal::Offer> auto& m) { return std::tie(m.required, m.seen, m.reaped, m.compared, m.relayed); }
auto fields(Of<Error> auto& m) { return list(m.code, m.message, since(6, m.retry_after_ms)); }

template <class T>
concept Struct = requires(T& value) {
  fields(value);
};

/// Of each alternative of a variant of messages, in its order.
template <class... T>
constexpr std::array<MessageKind, sizeof...(T)> kinds_of(Type<std::variant<T...>>) {
  return {kind(Type<T>{})...};
}
inline constexpr auto message_kinds = kinds_of(Type<Message::variant>{});

/// The highest value of each enumeration that travels: anything above is malformed.
template <class Enum>
constexpr Enum last_of();
template <>
constexpr MemberState last_of() {
  return MemberState::left;
}
template <>
constexpr FoundingOutcome last_of() {
  return FoundingOutcome::aborted;
}
template <>
constexpr QuorumLevel::Kind last_of() {
  return QuorumLevel::Kind::number;
}
template <>
constexpr Security::Mode last_of() {
  return Security::Mode::secured;
}
template <>
constexpr AtomicOperation::Kind last_of() {
  return AtomicOperation::Kind::copy;
}
template <>
constexpr ValueType last_of() {
  return ValueType::list;
}
template <>
constexpr ErrorCode last_of() {
  return ErrorCode::not_home;
}

}  // namespace starling::wire
