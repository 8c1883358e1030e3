#pragma once

#include "protocol/results/field.hpp"
#include "protocol/results/links.hpp"

/// The results that describe the cluster: its members, its ring and its health.
namespace starling::protocol::results {

/// The connections that a node accepts: plain ones, both kinds, or only TLS.
struct SecurityMode : Word {
  static constexpr std::array words{"open", "mixed", "secured"};
};

/// What gossip says of a node.
struct MemberState : Word {
  static constexpr std::array words{"alive", "suspect", "dead", "left"};
};

/// A member's part in the ring change that is under way.
struct Standing : Word {
  static constexpr std::array words{"active", "joining", "leaving"};
};

/// How far a ring change has come.
struct Stage : Word {
  static constexpr std::array words{"settled", "read_old", "read_new"};
};

/// How a node protects its ports.
struct Security : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("mode", SecurityMode, always, "0.4.0", from.mode, to.mode, "The connections that it accepts");
    FIELD("key_fingerprints", Array<Text>, always, "0.4.0", from.key_fingerprints, to.key_fingerprints,
          "The fingerprints of its cluster keys");
    FIELD("plain_clients", Number, always, "0.4.0", from.plain_clients, to.plain_clients,
          "Client connections without TLS or a login, including those closed in the last one to two minutes");
    FIELD("plain_peers", Number, always, "0.4.0", from.plain_peers, to.plain_peers, "Peer connections without TLS");
  }
};

/// The requests for data that were answered in the last ten seconds. Each key of a batch counts as one.
struct RequestLoad : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("requests", Number, always, "0.6.0", from.requests, to.requests, "All of them");
    FIELD("failed", Number, always, "0.6.0", from.failed, to.failed,
          "Those that lacked replicas, time or a working disk");
    FIELD("shed", Number, always, "0.6.0", from.shed, to.shed, "Those that were refused as `OVERLOADED`");
  }
};

/// The load of all members that have reported theirs.
struct ClusterLoad : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    RequestLoad::fields(visit, from, to);
    FIELD("p50_us", Microseconds, unless_empty, "0.6.0", from.p50, to.p50, "The estimated median latency");
    FIELD("p99_us", Microseconds, unless_empty, "0.6.0", from.p99, to.p99, "The estimated 99th percentile");
  }
};

/// A node's `repair.status` in brief, at most five seconds old.
struct RepairSummary : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("pairs", Number, always, "0.6.0", from.pairs, to.pairs, "The other replicas of all its partitions");
    FIELD("verified", Number, always, "0.6.0", from.verified, to.verified,
          "Those that were found equal within the repair interval");
    FIELD("differing", Number, always, "0.6.0", from.differing, to.differing,
          "Those that differed at their last comparison");
    FIELD("fetched_bytes", Number, always, "0.6.0", from.fetched_bytes, to.fetched_bytes,
          "What anti-entropy has fetched since the node started");
  }
};

/// The writes that wait for a member, at all members that have reported.
struct MemberLag : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("hints", Number, always, "0.6.0", from.hints, to.hints, "The number of hints");
    FIELD("age_ms", Duration, always, "0.6.0", from.age_ms, to.age, "For how long hints have been waiting");
  }
};

/// Something that has happened in the cluster.
struct ClusterEvent : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("time_ms", Time, always, "0.6.0", from.time_ms, to.time_ms, "When a member first noticed it");
    FIELD("text", Text, always, "0.6.0", from.text, to.text, "The event, written for people");
  }
};

/// The resources that a node uses.
struct Usage : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("keys", Number, always, "0.3.0", from.keys, to.keys,
          "An estimate; each chunk of a large value counts as a key");
    FIELD("data_bytes", Number, always, "0.3.0", from.data_bytes, to.data_bytes, "The size of the data directory");
    FIELD("disk_free_bytes", Number, if_set, "0.3.0", from.disk_free_bytes, to.disk_free_bytes,
          "The free space. Absent if the file system does not report it");
    FIELD("memory_bytes", Number, always, "0.3.0", from.memory_bytes, to.memory_bytes, "The resident memory");
    FIELD("memory_limit_bytes", Number, always, "0.3.0", from.memory_limit_bytes, to.memory_limit_bytes,
          "The memory that it may use");
    FIELD("index_entries", Number, always, "0.3.0", from.index_entries, to.index_entries, "The entries of the index");
    FIELD("index_capacity", Number, always, "0.3.0", from.index_capacity, to.index_capacity,
          "The number of entries at which new keys are refused; 0 for no limit");
    FIELD("uptime_seconds", Number, always, "0.3.0", from.uptime_seconds, to.uptime_seconds,
          "The time since it started");
    FIELD("written_bytes", Number, always, "0.5.0", from.written_bytes, to.written_bytes,
          "The size of the values that have entered the cluster at this node since it started");
    FIELD("written_stored_bytes", Number, always, "0.5.0", from.written_stored_bytes, to.written_stored_bytes,
          "Their size after compression");
    FIELD("load", RequestLoad, if_set, "0.6.0", from.load, to.load,
          "Its clients' requests. Absent for an older release");
    FIELD("overload", Text, unless_empty, "0.6.0", from.overload, to.overload,
          "The resource for which it has shed load in the last ten seconds, such as `its disk`");
    FIELD("repair", RepairSummary, if_set, "0.6.0", from.repair, to.repair, "Absent for an older release");
  }
};

/// A node, as the answering node sees it.
struct Member : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("id", IdOrNone, always, "0.1.0", from.update.node, to.id, "Its id");
    FIELD("name", Text, always, "0.1.0", from.update.name, to.name, "Its name");
    FIELD("zone", Text, always, "0.1.0", from.update.zone, to.zone, "Its zone");
    FIELD("weight", Number, always, "0.1.0", from.update.weight, to.weight, "Its relative share of the partitions");
    FIELD("state", MemberState, always, "0.1.0", from.update.state, to.state, "Whether it runs");
    FIELD("generation", Number, always, "0.1.0", from.update.generation, to.generation, "How often it has started");
    FIELD("incarnation", Number, always, "0.1.0", from.update.incarnation, to.incarnation,
          "How often it has refuted its own death");
    FIELD("peer", Address, always, "0.1.0", from.update.peer, to.peer_address, "Its address for other nodes");
    FIELD("client", Address, always, "0.1.0", from.update.client, to.client_address, "Its address for clients");
    FIELD("in_ring", Flag, always, "0.1.0", from.in_ring, to.in_ring, "It is a member of the ring");
    FIELD("self", Flag, always, "0.1.0", from.self, to.self, "It is the answering node");
    FIELD("release", Text, always, "0.2.0", from.release(), to.release, "Its release; empty if that is unknown");
    FIELD("machine", Text, unless_empty, "0.4.0", from.update.machine, to.machine, "Its machine");
    FIELD("standing", Standing, if_set, "0.1.0", from.standing, to.standing, "Only in `cluster.ring`");
    FIELD("slow_disk", Flag, unless_empty, "0.3.0", from.slow_disk, to.slow_disk,
          "It commits much more slowly than the others, so requests avoid it");
    FIELD("usage", Usage, if_set, "0.3.0", from.usage, to.usage, "Only in `cluster.status`, if it has reported lately");
    FIELD("security", Security, if_set, "0.4.0", from.security(), to.security,
          "With `usage`, unless it runs an older release");
    FIELD("lag", MemberLag, if_set, "0.6.0", from.lag, to.lag, "Only in `cluster.status`, if hints wait for it");
    FIELD("disconnected", Flag, unless_empty, "0.6.0", from.disconnected, unused,
          "Only in `cluster.status`: it is alive, but the answering node has no connection to it");
  }
};

/// A partition that gets another owner.
struct MovingPartition : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("partition", Number, always, "0.1.0", from.partition, to.partition, "Its number");
    FIELD("present", Array<Number>, always, "0.1.0", from.present, to.present,
          "Its replicas before the change, as indices into `members`");
    FIELD("next", Array<Number>, always, "0.1.0", from.next, to.next, "Its replicas after the change");
  }
};

/// The owners of all partitions.
struct Ring : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("hash", Text, always, "0.1.0", "xxh3_64(bucket 0x00 key)", unused, "How a key's token is computed");
    FIELD("cluster_id", IdOrNone, always, "0.1.0", from.cluster, to.cluster_id, "The cluster");
    FIELD("epoch", Number, always, "0.1.0", from.epoch, to.epoch, "The ring's number; 0 before the cluster is founded");
    FIELD("replicas", Number, always, "0.1.0", from.replicas, to.replicas,
          "The configured number of replicas of each key");
    FIELD("partitions", Number, always, "0.1.0", from.assignment.size(), unused, "The number of partitions");
    FIELD("stage", Stage, always, "0.1.0", from.stage, to.stage, "The stage of the change that is under way");
    FIELD("members", Array<Member>, always, "0.1.0", from.members, to.members, "The members, ordered by id");
    FIELD("assignment", Array<Array<Number>>, always, "0.1.0", from.assignment, to.assignment,
          "For each partition, the replicas that serve reads, as indices into `members`");
    FIELD("moving", Array<MovingPartition>, always, "0.1.0", from.moving, to.moving,
          "The partitions that the change moves");
  }
};

/// A node that is receiving partitions.
struct PendingReplica : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("node", IdOrNone, always, "0.1.0", from.node, to.id, "Its id");
    FIELD("arriving", Number, always, "0.1.0", from.arriving, to.arriving, "The partitions that are outstanding");
    FIELD("arrived", Number, always, "0.1.0", from.arrived, to.arrived, "The partitions that are complete");
    FIELD("rows", Number, always, "0.1.0", from.rows, to.rows, "The rows fetched so far");
    FIELD("bytes", Number, always, "0.1.0", from.bytes, to.bytes, "The bytes fetched so far");
    FIELD("waits_for", Array<Id>, always, "0.1.0", from.waits_for, to.waits_for, "The sources that do not respond");
    FIELD("silent", Flag, always, "0.1.0", from.silent, to.silent, "It has not reported yet");
  }
};

/// The progress of a ring change.
struct ChangeStatus : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("stage", Stage, always, "0.1.0", from.stage, to.stage, "`read_old` or `read_new`");
    FIELD("moving", Number, always, "0.1.0", from.moving, to.moving, "The number of partitions that move");
    FIELD("since_ms", Duration, always, "0.1.0", from.since, to.since,
          "How long the answering node has been in this stage");
    FIELD("joining", Array<Id>, always, "0.1.0", from.joining, to.joining, "The nodes that join");
    FIELD("leaving", Array<Id>, always, "0.1.0", from.leaving, to.leaving, "The members that leave");
    FIELD("newcomers", Array<PendingReplica>, always, "0.1.0", from.newcomers, to.newcomers,
          "The nodes that receive partitions");
  }
};

/// A node that waits for an operator, or for an earlier change, before it joins.
struct WaitingJoiner : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("node", IdOrNone, always, "0.1.0", from.node, to.id, "Its id");
    FIELD("name", Text, always, "0.1.0", from.name, to.name, "Its name");
    FIELD("peer", Address, always, "0.1.0", from.peer, to.peer_address, "Its address for other nodes");
  }
};

/// Something that makes the cluster unhealthy, written for people.
struct Problem : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("what", Text, always, "0.1.0", from.what, to.what, "The fault");
    FIELD("advice", Text, always, "0.1.0", from.advice, to.advice, "The remedy");
  }
};

/// Data that no read returns, and that still takes space.
struct Garbage : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("kind", Text, always, "0.5.0", from.kind, to.kind, "Its kind, such as `tombstones`");
    FIELD("amount", Number, always, "0.5.0", from.amount, to.amount, "The sum over the members that have reported");
    FIELD("waits_for", Text, always, "0.5.0", from.waits_for, to.waits_for, "What delays its removal, in one word");
    FIELD("text", Text, always, "0.5.0", from.text, to.text, "All of that as a sentence");
  }
};

/// The members that another member cannot reach.
struct Reach : Map {
  static void fields(auto& visit, const auto& from, auto&) {
    FIELD("node", IdOrNone, always, "0.2.0", from.node, unused, "The member that reports");
    FIELD("missed", Array<Id>, always, "0.2.0", from.missed, unused, "The members that it cannot reach");
  }
};

/// The estimated size of one copy of a collection.
struct CollectionSize : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("bucket", Bytes, always, "0.5.0", from.bucket, to.bucket, "Its bucket");
    FIELD("name", Bytes, unless_empty, "0.5.0", from.name, to.name, "Its name, if the caller may read the bucket");
    FIELD("items", Number, always, "0.5.0", from.items, to.items, "The number of its items");
    FIELD("bytes", Number, always, "0.5.0", from.bytes, to.bytes, "Its size");
  }
};

/// What replaced nodes and crashes have left in the answering node's partitions. It is up to ten seconds old.
struct Age : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("actors", Number, always, "0.7.0", from.actors, to.actors,
          "The number of writers, present and former, of the partition that has had the most");
    FIELD("context_entries", Number, always, "0.7.0", from.context_entries, to.context_entries,
          "How many of them a context lists at most. Each takes up to ten bytes");
    FIELD("baseline_bytes", Number, always, "0.7.0", from.baseline_bytes, to.baseline_bytes,
          "The size of the records that keep the others out of contexts");
  }
};

/// The cluster's health, as the answering node sees it.
struct Status : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("ready", Flag, always, "0.1.0", from.ready, to.ready, "The node accepts requests");
    FIELD("cluster_id", IdOrNone, always, "0.1.0", from.cluster, to.cluster_id, "The cluster");
    FIELD("epoch", Number, always, "0.1.0", from.epoch, to.epoch, "The ring's number");
    FIELD("replicas", Number, always, "0.1.0", from.replicas, to.replicas,
          "The configured number of replicas of each key");
    FIELD("partitions", Number, always, "0.1.0", from.partitions, to.partitions, "The number of partitions");
    FIELD("partitions_below_quorum", Number, always, "0.1.0", from.partitions_below_quorum, to.partitions_below_quorum,
          "The number of partitions that lack a quorum. A recovering replica counts as lacking");
    FIELD("partitions_degraded", Number, always, "0.1.0", from.partitions_degraded, to.partitions_degraded,
          "The number of partitions that have a quorum but lack a replica, counted in the same way");
    FIELD("failures_tolerated", Number, if_set, "0.5.0", from.failures_tolerated, to.failures_tolerated,
          "How many more machines (nodes, if all share one) can fail before a key loses its majority. Absent without a "
          "ring");
    FIELD("members", Array<Member>, always, "0.1.0", from.member_views, to.members, "The known nodes");
    FIELD("change", OrNil<ChangeStatus>, always, "0.1.0", from.change, to.change, "The ring change in progress");
    FIELD("waiting", Array<WaitingJoiner>, always, "0.1.0", from.waiting, to.waiting, "The nodes that wait to join");
    FIELD("problems", Array<Problem>, always, "0.1.0", from.problems, to.problems, "Empty if the cluster is healthy");
    FIELD("garbage", Array<Garbage>, always, "0.5.0", from.garbage, to.garbage,
          "An entry for each kind that is present");
    FIELD("others", Array<Reach>, always, "0.2.0", from.others, unused,
          "An entry for each peer that has answered since the last call");
    FIELD("backup_age_ms", Duration, if_set, "0.5.0", from.backup_age_ms, to.backup_age,
          "The time since the start of the last backup that `backup.finished` reported. Absent if there is none");
    FIELD("users_age_ms", Duration, if_set, "0.5.0", from.users_age_ms, to.users_age,
          "The time since a majority confirmed the node's users, or else since it started. Absent without users");
    FIELD("upgrade_finished", Flag, always, "0.4.0", from.upgrade_finished, to.upgrade_finished,
          "The features of 0.4.0 are enabled: users, expiry, overwriting, bucket defaults and atomic keys");
    FIELD("upgrade_pending", Flag, always, "0.5.0", from.upgrade_pending, to.upgrade_pending,
          "`cluster.finish_upgrade` has more features to enable");
    FIELD("security", Security, always, "0.4.0", from.security, to.security,
          "How the answering node protects its ports");
    FIELD("warnings", Array<Text>, unless_empty, "0.4.0", from.warnings, to.warnings,
          "Matters that do not make the cluster unhealthy, such as placement or large collections");
    FIELD("collections", Array<CollectionSize>, unless_empty, "0.5.0", from.collections, to.collections,
          "The largest collections, unless all are small");
    FIELD("load", ClusterLoad, if_set, "0.6.0", from.load, to.load, "Absent if no member has reported its load");
    FIELD("events", Array<ClusterEvent>, unless_empty, "0.6.0", from.events, to.events,
          "Up to 100 recent events, oldest first");
    FIELD("links", Array<Link>, unless_empty, "0.6.0", from.links, to.links,
          "The links from and to other sites, and the consumers of the change feed");
    FIELD("homes", Array<Home>, unless_empty, "0.6.0", from.homes, to.homes,
          "The homes of atomic keys, if there are other sites");
    FIELD("age", Age, if_set, "0.7.0", from.age, to.age, "Absent below 20 actors");
  }
};

}  // namespace starling::protocol::results
