#pragma once

#include <cstdint>
#include <iterator>
#include <string_view>

#include "base/ensure.hpp"
#include "base/error.hpp"

/// The releases, and the features that each enables. A cluster is upgraded one node at a time, and any node may go back
/// to its former release until `cluster upgrade finish`. So there are two kinds of feature:
///
/// - A PeerFeature is used as soon as the nodes concerned speak its protocol: `peers.supports(node, feature)`.
/// - A ClusterFeature stores data that older releases cannot read, or relies on every member. It waits until the
///   upgrade is finished: `policy.allows(feature)`. From then on the ring's format keeps older releases out.
namespace starling::ring {

/// The last upgrade that a cluster has finished. Each includes those before it. The values are stored in rings.
enum class Upgrade : std::uint8_t { none = 0, to_0_4 = 1, to_0_5 = 2, to_0_6 = 3, to_0_7 = 4 };

struct Release {
  std::string_view name;
  std::uint32_t protocol;    ///< the newest wire::Version that it speaks
  Upgrade upgrade;           ///< the last one that it can finish
  std::uint8_t ring_format;  ///< after that upgrade
};

inline constexpr Release releases[]{
    {.name = "0.1.0", .protocol = 1, .upgrade = Upgrade::none, .ring_format = 2},
    {.name = "0.2.0", .protocol = 2, .upgrade = Upgrade::none, .ring_format = 2},
    {.name = "0.3.0", .protocol = 3, .upgrade = Upgrade::none, .ring_format = 2},
    {.name = "0.4.0", .protocol = 4, .upgrade = Upgrade::to_0_4, .ring_format = 3},
    {.name = "0.5.0", .protocol = 5, .upgrade = Upgrade::to_0_5, .ring_format = 4},
    {.name = "0.6.0", .protocol = 6, .upgrade = Upgrade::to_0_6, .ring_format = 5},
    {.name = "0.7.0", .protocol = 7, .upgrade = Upgrade::to_0_7, .ring_format = 6},
};
inline constexpr Release newest_release = releases[std::size(releases) - 1];

/// Returns the oldest release that can be a member after the upgrade.
constexpr const Release& required_release(Upgrade upgrade) {
  for (const Release& release : releases)
    if (release.upgrade == upgrade) return release;
  ensure_failed("every upgrade has a release", std::source_location::current());
}

/// Returns the last upgrade that a node with this peer protocol can finish.
constexpr Upgrade last_upgrade_for(std::uint32_t protocol) {
  Upgrade last = Upgrade::none;
  for (const Release& release : releases)
    if (release.protocol <= protocol) last = release.upgrade;
  return last;
}

/// Returns the release of that name. An unknown name does not compile.
consteval Release since(std::string_view name) {
  for (const Release& release : releases)
    if (release.name == name) return release;
  ensure_failed("no such release", std::source_location::current());
}

struct PeerFeature {
  Release since;
};

struct ClusterFeature {
  /// The answer to a request that needs the feature too early. Empty if nodes do without the feature until then.
  struct Refusal {
    ErrorCode code = ErrorCode::invalid;
    std::string_view subject{};  ///< completes the usual message, "this cluster cannot have ... yet"
    std::string_view message{};  ///< replaces the usual message
  };
  Release since;
  Refusal refusal{};
};

struct Feature {
  /// Large values and content types. An older node would show their envelopes to its clients.
  static constexpr PeerFeature envelopes{since("0.2.0")};
  /// An object that is too large for one message goes in parts (causal/parts.hpp).
  static constexpr PeerFeature object_parts{since("0.2.0")};
  static constexpr PeerFeature reach_reports{since("0.2.0")};

  /// Request ids are bound to their writes (causal/retry.hpp).
  static constexpr PeerFeature bound_request_ids{since("0.3.0")};

  static constexpr PeerFeature clock_probes{since("0.4.0")};
  /// The ring carries a policy at all.
  static constexpr ClusterFeature policy{since("0.4.0")};
  static constexpr ClusterFeature users{since("0.4.0"), {.subject = "users"}};
  static constexpr ClusterFeature bucket_defaults{since("0.4.0"), {.subject = "bucket defaults"}};
  static constexpr ClusterFeature expiry{since("0.4.0"), {.subject = "expiring or last-write-wins values"}};
  static constexpr ClusterFeature atomic_keys{since("0.4.0"), {.subject = "atomic keys"}};
  /// Their records are expiring values, which any replica since this release can store.
  static constexpr ClusterFeature idempotency_keys{since("0.4.0"), {.subject = "writes with an Idempotency-Key"}};
  /// The ring names each member's machine.
  static constexpr ClusterFeature machines{since("0.4.0")};
  /// Members tell on request which ring they have.
  static constexpr ClusterFeature epoch_reports{since("0.4.0")};
  static constexpr ClusterFeature datagram_introductions{since("0.4.0")};

  static constexpr PeerFeature retry_records{since("0.5.0")};
  /// Reach reports name the survey that they answer, and tell of recovery and of the use of tokens.
  static constexpr PeerFeature health_reports{since("0.5.0")};
  static constexpr PeerFeature marked_cursors{since("0.5.0")};
  /// The ring names its members' incarnations, and its ancestors.
  static constexpr ClusterFeature incarnations{since("0.5.0")};
  /// An absent member can be fenced, so that tombstones are reaped without it.
  static constexpr ClusterFeature exclusions{since("0.5.0")};
  /// Every member's clock replies name the last epoch that it voted on.
  static constexpr ClusterFeature vote_reports{since("0.5.0")};
  /// A node that forwards a write may retry it at another replica.
  static constexpr ClusterFeature forwarded_retries{since("0.5.0")};
  static constexpr ClusterFeature expiry_batches{since("0.5.0")};
  static constexpr ClusterFeature redis_programs{since("0.5.0")};
  static constexpr ClusterFeature compression{since("0.5.0"), {.subject = "compression settings"}};
  static constexpr ClusterFeature expiring_tokens{since("0.5.0"), {.subject = "expiring tokens"}};
  static constexpr ClusterFeature collections{since("0.5.0"),
                                              {.code = ErrorCode::unsupported, .subject = "collections"}};
  static constexpr ClusterFeature replica_count_changes{
      since("0.5.0"), {.message = "the replica count can change only after 'kvcli cluster upgrade finish'"}};
  /// Registers hold their receipts in format 2, and backups carry them.
  static constexpr ClusterFeature receipts{
      since("0.5.0"), {.code = ErrorCode::unsupported, .message = "receipts need 'kvcli cluster upgrade finish'"}};
  static constexpr ClusterFeature extended_atomic_operations{
      since("0.5.0"),
      {.code = ErrorCode::unsupported,
       .message = "this cluster has no watches, lock queues, Redis collections or restored receipts yet, because 0.4.0 "
                  "lacks them. Upgrade all nodes, then run 'kvcli cluster upgrade finish'"}};

  static constexpr PeerFeature flow_marks{since("0.6.0")};
  /// Replicas cache the receipts that leave a register of format 2.
  static constexpr PeerFeature receipt_cache{since("0.6.0")};
  /// A replica confirms the digest of an atomic key (atomic/learner.hpp).
  static constexpr PeerFeature confirmed_reads{since("0.6.0")};
  /// A UUID that an HTTP client sends as its request id becomes a single-use id.
  static constexpr PeerFeature derived_request_ids{since("0.6.0")};
  /// The position of a watch names the history in which it is valid.
  static constexpr ClusterFeature watch_histories{since("0.6.0")};
  /// The ring numbers the slices of a machine's nodes (ring/slices.hpp). An older planner would ignore them.
  static constexpr ClusterFeature slices{
      since("0.6.0"), {.message = "nodes can be regrouped only after 'kvcli cluster upgrade finish'"}};
  static constexpr ClusterFeature atomic_items{since("0.6.0"), {.subject = "atomic items"}};
  static constexpr ClusterFeature links{since("0.6.0"), {.subject = "links or consumers of the feed"}};
  static constexpr ClusterFeature change_feed{
      since("0.6.0"),
      {.code = ErrorCode::unsupported, .message = "the change feed needs 'kvcli cluster upgrade finish'"}};
  static constexpr ClusterFeature collection_listing{
      since("0.6.0"),
      {.code = ErrorCode::unsupported, .message = "listing collections needs 'kvcli cluster upgrade finish'"}};

  /// Contexts and siblings hold the ids of the writes that they replace (causal/attempts.hpp).
  static constexpr ClusterFeature replaced_ids{since("0.7.0")};
  /// Every node honours the receipt or the idempotency record of a write that was not applied (atomic/batch.cpp).
  static constexpr ClusterFeature unapplied_receipts{since("0.7.0")};
  /// An idempotency key that is used again after its window gives another request id (IdempotencyRecord::period).
  static constexpr ClusterFeature idempotency_periods{since("0.7.0")};
  /// An idempotency key and its percent-encoding have one record.
  static constexpr ClusterFeature idempotency_spellings{since("0.7.0")};
  /// See Member::is_awaited.
  static constexpr ClusterFeature awaited_leavers{since("0.7.0")};
  /// The policy has Consumer::closed, Sites::failovers and deferred resumes.
  static constexpr ClusterFeature site_records{since("0.7.0")};
  static constexpr ClusterFeature consumer_buckets{since("0.7.0"), {.subject = "consumers with buckets"}};
  /// Contexts, rows and messages may name a baseline (causal/baseline.hpp).
  static constexpr ClusterFeature baselines{since("0.7.0")};
  /// Every member searches its rows for deleted data, and reports how far it has erased.
  static constexpr ClusterFeature erasure{
      since("0.7.0"), {.code = ErrorCode::unsupported, .message = "erasure needs 'kvcli cluster upgrade finish'"}};
  /// A position of the feed may be for some of the partitions, and may consist of segments (feed/position.hpp).
  static constexpr ClusterFeature feed_segments{
      since("0.7.0"),
      {.code = ErrorCode::unsupported, .message = "workers of the feed need 'kvcli cluster upgrade finish'"}};
  /// Members speak version 2 of the site messages.
  static constexpr PeerFeature site_messages_2{since("0.7.0")};
};

}  // namespace starling::ring
