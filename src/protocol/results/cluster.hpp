#pragma once

#include "protocol/results/field.hpp"

/// The results of founding and changing a cluster.
namespace starling::protocol::results {

/// Whether the cluster has the named nodes, will get there by itself, or needs an operator.
struct ReconcileState : Word {
  static constexpr std::array words{"reconciled", "waiting", "blocked"};
};

/// A new cluster.
struct Founded : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("cluster_id", IdOrNone, always, "0.1.0", from.cluster, to.cluster_id, "Its id");
    FIELD("members", Number, always, "0.1.0", from.members, to.members, "The number of members");
    FIELD("partitions", Number, always, "0.4.0", from.partitions, to.partitions, "The number of partitions");
    FIELD("warnings", Array<Text>, unless_empty, "0.4.0", from.warnings, to.warnings,
          "Messages about uneven placement");
  }
};

/// The partitions for which one node takes the place of another.
struct Move : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("from", IdOrNone, always, "0.1.0", from.from, to.from, "The old owner; empty for none");
    FIELD("to", IdOrNone, always, "0.1.0", from.to, to.to, "The new owner; empty for none");
    FIELD("partitions", Number, always, "0.1.0", from.partitions, to.partitions, "The number of partitions");
    FIELD("bytes", Number, if_set, "0.1.0", from.bytes, to.bytes,
          "Their size, estimated from the answering node's data. Absent if it is unknown");
  }
};

/// A node's number of partitions.
struct Load : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("node", IdOrNone, always, "0.1.0", from.node, to.id, "Its id");
    FIELD("name", Text, always, "0.1.0", from.name, to.name, "Its name");
    FIELD("zone", Text, always, "0.1.0", from.zone, to.zone, "Its zone");
    FIELD("before", Number, always, "0.1.0", from.before, to.before, "Its partitions before the change");
    FIELD("after", Number, always, "0.1.0", from.after, to.after, "Its partitions after the change");
  }
};

/// What a ring change moves.
struct Change : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("epoch", Number, always, "0.1.0", from.epoch, to.epoch,
          "The epoch of the change's first ring. A dry run gives the current epoch");
    FIELD("moving", Number, always, "0.1.0", from.moving, to.moving,
          "The number of partition replicas that this change and the further ones move");
    FIELD("moves_least", Number, always, "0.1.0", from.moves_least, to.moves_least, "The lower bound for `moving`");
    FIELD("further_changes", Number, always, "0.1.0", from.further_changes, to.further_changes,
          "The changes that will follow automatically");
    FIELD("zones_before", Number, always, "0.1.0", from.zones_before, to.zones_before,
          "The fewest zones that any partition spans before the change");
    FIELD("zones_after", Number, always, "0.1.0", from.zones_after, to.zones_after, "The same after the change");
    FIELD("moves", Array<Move>, always, "0.1.0", from.moves, to.moves, "The moves between each pair of nodes");
    FIELD("loads", Array<Load>, always, "0.1.0", from.loads, to.loads, "An entry for each node");
    FIELD("may_be_lost", Text, unless_empty, "0.1.0", from.may_be_lost, to.may_be_lost,
          "In a forced dry run: what the change may lose");
    FIELD("alive_lately", Array<Text>, unless_empty, "0.2.0", from.alive_lately, to.alive_lately,
          "In a forced dry run: the named nodes that were seen within the last hour");
    FIELD("warnings", Array<Text>, unless_empty, "0.2.0", from.warnings, to.warnings, "Messages about likely mistakes");
    FIELD("partners_before", Number, if_set, "0.6.0", from.partners_before, to.partners_before,
          "The most nodes with which one node shares partitions. Absent unless a machine will have several members");
    FIELD("partners_after", Number, if_set, "0.6.0", from.partners_after, to.partners_after,
          "The same after the change");
  }
};

/// One step towards a cluster of the named nodes.
struct ReconcileStep : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("state", ReconcileState, always, "0.6.0", from.state, to.state, "The state after this step");
    FIELD("message", Text, always, "0.6.0", from.message, to.message, "What the step did, or what it waits for");
    FIELD("changed", Flag, always, "0.6.0", from.changed, to.changed, "It has begun a change, or may have");
    FIELD("member", Flag, always, "0.6.0", from.member, to.member, "The asked node is a member");
    FIELD("handed_over", Flag, always, "0.6.0", from.handed_over, to.handed_over,
          "The asked node is no member, and has no data that the members lack");
  }
};

/// Whether some nodes may stop.
struct StopVerdict : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("safe", Flag, always, "0.5.0", from.reason.empty(), to.safe, "They may");
    FIELD("reason", Text, always, "0.5.0", from.reason, to.reason, "Why they may not; otherwise empty");
    FIELD("warnings", Array<Text>, unless_empty, "0.5.0", from.warnings, to.warnings,
          "Messages that do not change the verdict");
  }
};

/// A garbage collection that has begun.
struct Reclaimed : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("large_values", Number, always, "0.5.0", from.count, to,
          "The number of large values whose chunks were deleted");
  }
};

/// An erasure that has begun.
struct ErasureOrdered : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("ordered_ms", Time, always, "0.7.0", from.ordered_ms, to,
          "It is complete when `erased_ms` of `cluster.erasure` has reached this time");
  }
};

/// A member that is at work on an erasure, or holds it back.
struct ErasureDelay : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("node", Id, always, "0.7.0", from.node, to.node, "The member");
    FIELD("waits_for", Text, always, "0.7.0", from.waits_for, to.waits_for, "The reason in one word, such as `down`");
    FIELD("text", Text, always, "0.7.0", from.text, to.text, "The same as a sentence");
  }
};

/// How far deleted data has left the members' files.
struct Erasure : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("erased_ms", Time, if_set, "0.7.0", from.erased_ms, to.erased_ms,
          "No member's files hold data that was deleted before this time. Absent until the first erasure has ended");
    FIELD("within_ms", Duration, always, "0.7.0", from.within_ms, to.within, "The node's setting `erasure.within`");
    FIELD("overdue_ms", Duration, always, "0.7.0", from.overdue_ms, to.overdue,
          "By how much the cluster misses that bound, or 0");
    FIELD("ordered_ms", Time, if_set, "0.7.0", from.ordered_ms, to.ordered_ms, "The last result of `cluster.erase`");
    FIELD("in_progress", Flag, always, "0.7.0", from.in_progress, to.in_progress,
          "A member has not yet done all that it can for that order");
    FIELD("delays", Array<ErasureDelay>, always, "0.7.0", from.delays, to.delays,
          "An entry for each member that is not idle. Those that only wait for others come last");
  }
};

}  // namespace starling::protocol::results
