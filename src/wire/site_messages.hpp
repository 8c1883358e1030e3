#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/error.hpp"
#include "base/hash.hpp"
#include "base/time.hpp"
#include "causal/offer.hpp"
#include "wire/request.hpp"

/// The requests with which a sink pulls plain keys and items from its source (docs/internals/sites.md). Any node of the
/// source answers them for any partition. Each request names the type of its `Reply`; site_codec.hpp lists all kinds.
namespace starling::wire {

/// Comes with every message between sites. Only a request has the ids.
struct SiteHeader {
  ClusterId sink{};
  ClusterId source{};  ///< zero while the sink does not know it yet
  /// A digest of the source's baselines: in a request of those that the sink has copied, and in a reply of all. A reply
  /// names baselines only if the two are equal.
  std::uint64_t baselines{};
};

/// One process of a node. Its `seen` only grows, and it loses no row unnoticed.
struct ReplicaBoot {
  NodeId node;
  std::uint64_t nonce{};
  friend bool operator==(const ReplicaBoot&, const ReplicaBoot&) = default;
};

/// Asks for the next page of a *pass*, which returns each row of the partition that has a dot outside `since`.
struct PartitionRead {
  PartitionId partition;
  causal::Seen since;     ///< may be abbreviated
  Bytes after{};          ///< `complete_to` of the previous page; empty for the first
  ReplicaBoot replica{};  ///< of a later page: the sender of the first
  std::uint32_t skip{};   ///< of a first page: rotates the order of the replicas, past those that seem to be behind
  bool resync{};          ///< forces a resync, or continues one
};

struct PartitionPage {
  PartitionId partition;
  std::optional<Error> error{};  ///< the pass has to begin again
  ReplicaBoot replica{};         ///< unless this is the only page
  /// The replica's, as of this page. It may lack dots above its base that `since` has. A pass offers that of its first
  /// page.
  causal::Seen seen{};
  std::vector<Row> rows{};         ///< as stored: causal::decode_stored_object(), and then fill() with `seen`
  Bytes complete_to{};             ///< empty: this page is the last
  causal::Seen assumed{};          ///< the dots of rows that were left out because they came from the sink or `direct`
  causal::Seen relayed{};          ///< of a first page, for causal::Offer
  causal::VersionVector reaped{};  ///< tombstones up to these dots may be gone; may be empty if `since` has them all
  /// Set in a resync: the dots of the siblings that the replicas hold in this page's range. A majority was asked.
  std::optional<causal::Seen> resync_held{};
  std::uint64_t bytes_left{};  ///< an estimate for the rest of the pass
  /// Between sites: bit i stands for the dots of the i-th actor of `since`, which are then left out of `seen`.
  std::uint64_t known_actors{};
  /// The dots in this page's range that only other replicas hold. Their rows may be lost here, so they are not offered.
  causal::Seen withheld{};
  bool unconfirmed{};  ///< too few other replicas have answered to tell, so the pass offers nothing
  Bytes error_key{};   ///< the key that has caused `error`, if any. No message names one
};

struct SiteReadReply {
  std::vector<PartitionPage> pages;  ///< a partition without news has none
  /// These did not fit into `bytes_max`. They may have news, and should come first in the next request.
  std::vector<PartitionId> postponed{};
};
/// Reads the partitions in the given order. If none has news, the source waits for a write.
struct SiteRead {
  using Reply = SiteReadReply;
  std::vector<PartitionRead> partitions;
  std::uint32_t bytes_max{};  ///< of all rows; a replica's first row always fits
  Duration wait{};
  std::vector<ClusterId> direct{};  ///< the other sites from which the sink pulls at present
};

/// Says that a site has all writes to a partition that were done at `site` by this time.
struct Delivery {
  ClusterId site;
  std::uint64_t time_ms{};
};

struct PartitionDots {
  PartitionId partition;
  causal::Seen seen;                 ///< abbreviated
  std::vector<Delivery> upstream{};  ///< in a survey. They may be later than `seen`
};

/// A time by the monotonic clock of one process. Unlike a wall time it is never set back, but it can be compared only
/// with another of the same `boot`.
struct Moment {
  std::uint64_t boot{};  ///< the process's nonce
  std::uint64_t ms{};
  friend bool operator==(const Moment&, const Moment&) = default;
};

/// Ends a report about a site that goes round a cycle of links.
inline constexpr std::uint32_t site_hops_max = 4;

/// Tells a source about the touches in one partition at a site from which it does not pull. It has got those up to
/// `known_ms` by way of other sites, or they concern only the values named here (sites/pull/extensions.hpp).
struct Extensions {
  ClusterId site;
  std::uint64_t known_ms{};
  causal::VersionVector touches{};      ///< a row that has seen these dots has all touches of the values below
  std::vector<std::uint64_t> values{};  ///< their value_hash(), ascending
  std::uint64_t written_ms{};           ///< besides those, any value that was written up to this time
  causal::VersionVector dots{};         ///< or that has one of these dots
  bool own_values{};                    ///< and any value that the site has written itself
  std::uint32_t hops{};                 ///< how many sites have passed this on
};

/// The upper half depends only on the key.
inline std::uint64_t value_hash(BytesView key, causal::Dot dot) {
  return hash64(key) << 32 | hash_words(dot.actor.value, dot.n) >> 32;
}

/// How far a consumer has come in one partition.
struct Confirmation {
  PartitionId partition;
  causal::Seen seen;             ///< what a majority of the sink's replicas has seen
  std::uint64_t delivered_ms{};  ///< it has all writes that were done by this time of the source; 0: unknown
  std::uint64_t bytes_left{};
  /// It also has all writes that were done by this moment of a node of the site that gets the message. In a
  /// SiteCheckpoint it is left out if it is that of the previous confirmation.
  std::optional<Moment> delivered_at{};
  std::vector<Extensions> extensions{};  ///< of the consumer, and of the sites behind it
};

/// A source's links with other sites.
struct Neighbours {
  struct Upstream {
    ClusterId site;
    std::uint32_t hops{};  ///< how many sites lie in between
  };
  std::vector<ClusterId> served{};   ///< the sites that may pull from it at present
  std::vector<Upstream> upstream{};  ///< the sites whose writes reach it
  std::vector<ClusterId> paused{};   ///< the sources of its paused links
};

struct SiteCheckpointReply {
  std::uint64_t time_ms{};  ///< had certainly passed at the source before its survey began
  Moment began{};           ///< likewise
  /// For each partition of which a majority has answered, the union of their `seen`. Actors that the confirmation
  /// covers are left out, so the set is empty if the partition is delivered up to `time_ms` already.
  std::vector<PartitionDots> partitions{};
  std::optional<Neighbours> neighbours{};
};
struct SiteCheckpoint {
  using Reply = SiteCheckpointReply;
  std::vector<Confirmation> confirmations;
};

/// What a puller hands to the replicas of a partition at its own site.
struct PartitionRows {
  PartitionId partition;
  std::vector<Row> rows{};               ///< stripped or filled
  causal::VersionVector base{};          ///< fills the rows: the base of their page's `seen`
  std::optional<causal::Offer> offer{};  ///< ends a pass
  causal::Seen unclaimed{};              ///< relayed dots of earlier offers that no replica has; set by feed::Applier
};

/// The reply to a request that has no result.
struct Acknowledged {};

}  // namespace starling::wire
