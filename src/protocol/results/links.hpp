#pragma once

#include "protocol/results/field.hpp"

/// The results about linked sites.
namespace starling::protocol::results {

/// Whether writes come from the other site, go to it, or go to a consumer of the change feed.
struct LinkDirection : Word {
  static constexpr std::array words{"from", "to", "feed"};
};

/// The [state](operations.md#states-of-links) of a link.
struct LinkState : Word {
  static constexpr std::array words{"running", "behind",    "catching_up", "absent",
                                    "down",    "suspended", "refused",     "paused"};
};

/// One direction between this cluster and another site, or a consumer of the change feed.
struct Link : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("name", Text, always, "0.6.0", from.name, to.name, "The name of the site or consumer");
    FIELD("direction", LinkDirection, always, "0.6.0", from.direction, to.direction, "The way that writes take");
    FIELD("cluster", IdOrNone, always, "0.6.0", from.cluster, to.cluster, "The other site's cluster");
    FIELD("addresses", Array<Text>, always, "0.6.0", from.addresses, to.addresses, "Where this cluster pulls from");
    FIELD("user", Text, always, "0.6.0", from.user, to.user,
          "The user who pulls from this cluster, or owns the consumer, if one is set");
    FIELD("state", LinkState, always, "0.6.0", from.state, to.state, "Its state");
    FIELD("lag_ms", Duration, if_set, "0.6.0", from.lag_ms, to.lag,
          "All older writes have crossed, in the partitions that are neither behind nor unreported. Absent if no "
          "member has reported");
    FIELD("lag_bytes", Number, always, "0.6.0", from.lag_bytes, to.lag_bytes,
          "An estimate of the data that has yet to cross");
    FIELD("partitions_behind", Number, always, "0.6.0", from.partitions_behind, to.partitions_behind,
          "The number of partitions that are catching up or resyncing");
    FIELD("partitions_unreported", Number, always, "0.6.0", from.partitions_unreported, to.partitions_unreported,
          "The number of partitions that these figures lack. Each call asks the members for the next one");
    FIELD("problem", Text, always, "0.6.0", from.problem, to.problem, "Why it makes no progress, or empty");
    FIELD("buckets", Array<Bytes>, unless_empty, "0.7.0", from.buckets, to.buckets,
          "Only for a consumer of the feed that is limited to these buckets");
    FIELD("last_read_ms", Duration, if_set, "0.7.0", from.last_read_ms, to.last_read,
          "The time since a consumer of the feed was last read; with several workers or buckets, the longest. Absent "
          "if nobody has read it since the nodes started");
  }
};

/// The site that writes a bucket's atomic keys and items.
struct Home : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("bucket", Bytes, if_set, "0.6.0", from.bucket, to.bucket, "Absent in the last entry, for all other buckets");
    FIELD("site", Text, always, "0.6.0", from.site, to.site, "`here`, a site's name, or else its cluster's id");
    FIELD("moving", Flag, always, "0.6.0", from.moving, to.moving, "It has stopped writing for a promotion");
  }
};

/// A link whose source has accepted it.
struct LinkAdded : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("cluster", IdOrNone, always, "0.6.0", from.cluster, to.cluster, "The source's cluster");
    FIELD("consumer", Text, always, "0.6.0", from.consumer, to.consumer, "This cluster's name at the source");
    FIELD("changed", Flag, always, "0.6.0", from.changed, to.changed, "False if the cluster had this link already");
    FIELD("warnings", Array<Text>, always, "0.6.0", from.warnings, to.warnings, "Matters to check");
  }
};

/// A link that has yet to deliver some of the awaited writes.
struct PendingLink : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("name", Text, always, "0.6.0", from.name, to.name, "The other site");
    FIELD("direction", LinkDirection, always, "0.6.0", from.consumer, to.direction, "`from` or `to`");
    FIELD("partitions", Number, always, "0.6.0", from.partitions, to.partitions, "The number of partitions left");
    FIELD("bytes", Number, always, "0.6.0", from.bytes, to.bytes, "An estimate of the data left");
    FIELD("problem", Text, always, "0.6.0", from.problem, to.problem, "Why it makes no progress, or empty");
  }
};

/// How far the awaited writes have crossed.
struct LinkProgress : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("pending", Array<PendingLink>, always, "0.6.0", from.pending, to.pending, "Empty once all have crossed");
    FIELD("cursor", Bytes, always, "0.6.0", from.cursor, to.cursor, "For the next call; empty if nothing is pending");
  }
};

/// How a key differs between two sites.
struct DifferenceKind : Word {
  static constexpr std::array words{"only_here", "only_there", "unequal"};
};

/// A key or item that differs between two sites.
struct Difference : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("bucket", Bytes, always, "0.6.0", from.key.bucket(), to.bucket, "Its bucket");
    FIELD("collection", Bytes, unless_empty, "0.6.0", from.key.collection(), to.collection, "Of an item");
    FIELD("key", Bytes, always, "0.6.0", from.key.key(), to.key, "Its key or sort key");
    FIELD("atomic", Flag, always, "0.6.0", from.atomic, to.atomic, "It is atomic");
    FIELD("kind", DifferenceKind, always, "0.6.0", from.kind, to.kind, "How it differs");
  }
};

/// The comparison of a part of two sites' data.
struct LinkComparison : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("name", Text, always, "0.6.0", from.name, to.name, "The other site");
    FIELD("keys", Number, always, "0.6.0", from.keys, to.keys, "The number of compared keys and items");
    FIELD("in_flight", Number, always, "0.6.0", from.in_flight, to.in_flight,
          "How many differ only by writes that are still crossing");
    FIELD("differing", Number, always, "0.6.0", from.differing, to.differing, "How many differ otherwise");
    FIELD("differences", Array<Difference>, always, "0.6.0", from.views, to.differences, "The first 100 of those");
    FIELD("partitions_left", Number, always, "0.6.0", from.partitions_left, to.partitions_left,
          "The number of partitions still to compare");
    FIELD("cursor", Bytes, always, "0.6.0", from.cursor, to.cursor, "For the next call; empty after the last part");
  }
};

/// A finished move of homes.
struct Promoted : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("changed", Flag, always, "0.6.0", from.changed, to.changed, "False if this site was the home already");
    FIELD("forced", Flag, always, "0.6.0", from.forced, to.forced, "Writes may be lost");
    FIELD("warnings", Array<Text>, always, "0.6.0", from.warnings, to.warnings, "Matters to check");
  }
};

}  // namespace starling::protocol::results
