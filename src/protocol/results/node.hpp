#pragma once

#include "protocol/results/field.hpp"

/// The results about one node.
namespace starling::protocol::results {

/// A map from the name of each counter to its number. The names may change between releases.
struct Counters {};

/// A node's greeting.
struct Hello : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("server", Text, always, "0.1.0", "starling", unused, "Always `starling`");
    FIELD("version", Text, always, "0.1.0", from.release, unused, "The node's release");
    FIELD("protocol", Number, always, "0.1.0", 1U, unused, "The version of this protocol");
    FIELD("cluster_id", IdOrNone, always, "0.1.0", from.info.cluster, to.cluster_id, "The node's cluster");
    FIELD("node", IdOrNone, always, "0.1.0", from.info.node, to.node, "The node's id");
    FIELD("features", Array<Text>, always, "0.1.0", from.features, to.features,
          "The features by which clients tell releases apart");
    FIELD("user", Text, unless_empty, "0.4.0", from.user, unused, "The user who is logged in");
  }
};

/// The node that answered.
struct NodeInfo : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("node", IdOrNone, always, "0.1.0", from.info.node, to.id, "Its id");
    FIELD("name", Text, always, "0.1.0", from.info.name, to.name, "Its name");
    FIELD("cluster_id", IdOrNone, always, "0.1.0", from.info.cluster, to.cluster_id, "Its cluster");
    FIELD("generation", Number, always, "0.1.0", from.info.generation, to.generation, "How often it has started");
    FIELD("peer", Address, always, "0.1.0", from.info.peer, to.peer_address, "Its address for other nodes");
    FIELD("client", Address, always, "0.1.0", from.info.client, to.client_address, "Its address for clients");
    FIELD("ready", Flag, always, "0.1.0", from.info.ready, to.ready, "It accepts requests");
    FIELD("version", Text, always, "0.1.0", from.release, unused, "Its release");
    FIELD("time_ms", Time, unless_empty, "0.4.0", from.info.time.unix_ms, to.time_ms, "The cluster's clock");
    FIELD("r", Level, unless_empty, "0.5.0", from.defaults.r, to.r, "Its `quorum.read`");
    FIELD("w", Level, unless_empty, "0.5.0", from.defaults.w, to.w, "Its `quorum.write`");
    FIELD("version_lead_ms", Duration, unless_empty, "0.6.0", from.info.version_lead_ms, to.version_lead,
          "How far the versions of atomic keys are ahead of the clock, as after a failover");
    FIELD("writable_buckets", Array<Bytes>, if_set, "0.7.0", from.writable_buckets, unused,
          "The buckets that the caller may write. Absent if it may write all");
  }
};

/// A node that shares partitions with the asked one.
struct RepairPeer : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("node", IdOrNone, always, "0.1.0", from.node, to.id, "Its id");
    FIELD("name", Text, always, "0.1.0", from.name, to.name, "Its name");
    FIELD("reachable", Flag, always, "0.1.0", from.reachable, to.reachable, "The asked node reaches it");
    FIELD("hints_owed", Number, always, "0.1.0", from.hints_owed, to.hints_owed, "The hints that wait for it");
    FIELD("owed_for_ms", Duration, if_set, "0.1.0", from.owed_for, to.owed_for,
          "How long they have waited. Absent if there are none");
  }
};

/// Another replica of a partition.
struct RepairCopy : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("node", IdOrNone, always, "0.1.0", from.peer, to.node, "The node that has it");
    FIELD("verified_ms_ago", Duration, if_set, "0.1.0", from.verified, to.verified,
          "The time since both replicas were last found equal. Absent if they were not since the start");
    FIELD("differs", Flag, always, "0.1.0", from.differs, to.differs, "They differed at the last comparison");
    FIELD("bytes_fetched", Number, always, "0.1.0", from.bytes_fetched, to.bytes_fetched,
          "The bytes fetched from it since the start");
    FIELD("bytes_sent", Number, always, "0.1.0", from.bytes_sent, to.bytes_sent,
          "The bytes sent to it since the start");
  }
};

/// A partition of the asked node.
struct RepairPartition : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("partition", Number, always, "0.1.0", from.partition, to.partition, "Its number");
    FIELD("copies", Array<RepairCopy>, always, "0.1.0", from.copies, to.copies, "Its other replicas");
    FIELD("tombstones", Number, always, "0.1.0", from.tombstones, to.tombstones, "The number of its tombstones");
    FIELD("waits_for", Array<Id>, always, "0.1.0", from.waits_for, to.waits_for,
          "The nodes that must see the tombstones before any is removed");
  }
};

/// The state of a node's anti-entropy.
struct RepairStatus : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("interval_ms", Duration, always, "0.1.0", from.interval, to.interval,
          "Each replica is to be compared within this time");
    FIELD("kept_for_ms", Duration, always, "0.1.0", from.kept_for, to.kept_for,
          "The time since the node started, which the counts cover");
    FIELD("rows_pulled", Number, always, "0.1.0", from.rows_pulled, to.rows_pulled,
          "The rows fetched from other nodes");
    FIELD("bytes_pulled", Number, always, "0.1.0", from.bytes_pulled, to.bytes_pulled, "The bytes of those rows");
    FIELD("bytes_sent", Number, always, "0.1.0", from.bytes_sent, to.bytes_sent,
          "The bytes that other nodes have fetched");
    FIELD("peers", Array<RepairPeer>, always, "0.1.0", from.peers, to.peers, "The nodes that share its partitions");
    FIELD("partitions", Array<RepairPartition>, always, "0.1.0", from.partitions, to.partitions, "Its partitions");
  }
};

/// A comparison that has begun.
struct RepairBegun : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("partitions", Number, always, "0.1.0", from.partitions, to, "The number of partitions that will be compared");
  }
};

}  // namespace starling::protocol::results
