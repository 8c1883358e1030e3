#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "wire/site_messages.hpp"

/// The requests of a link besides reads and checkpoints (docs/internals/sites.md).
namespace starling::wire {

/// A bucket whose defaults give its values another meaning than the standard ones.
struct BucketRules {
  Bytes bucket;
  bool replace{};
  std::uint64_t ttl_ms{};
  bool atomic_items{};
  friend auto operator<=>(const BucketRules&, const BucketRules&) = default;
};

struct SiteHelloReply {
  ClusterId cluster;
  std::uint32_t partitions{};
  std::string consumer{};              ///< the caller's name there; empty if it is no consumer
  std::vector<std::string> members{};  ///< some members' client addresses, sorted; empty while one is unknown
  std::vector<BucketRules> buckets{};  ///< ascending
  std::vector<PartitionDots> seen{};   ///< only for `inspect`: of every partition
  std::optional<Neighbours> neighbours{};
};
/// Asks who the other site is. The caller need not be its consumer.
struct SiteHello {
  using Reply = SiteHelloReply;
  bool inspect{};
  bool subscribe{};  ///< makes the caller a consumer
};

struct SiteChunkReply {
  Bytes chunk;
  bool compressed{};  ///< it is a result of compress()
};
/// Reads one chunk of a large value. Fails with `not_found` if no replica has it.
struct SiteChunk {
  using Reply = SiteChunkReply;
  Bytes key;  ///< ring::Key::bytes
};

/// One stored value of a plain key or item.
struct WriteDigest {
  ActorId actor;
  std::uint64_t n{};
  std::uint64_t hlc{};
  bool hidden{};      ///< it has expired, or lost to an overwrite
  bool is_kept{};     ///< it neither beats an overwrite, nor loses to one
  bool is_awaited{};  ///< it has expired, but one of SiteDigests::standbys may have extended it
  ActorId toucher{};  ///< with the next, the dot of the touch that extends it most, if any does
  std::uint64_t touch_n{};
  friend bool operator==(const WriteDigest&, const WriteDigest&) = default;
};
/// A client's key or item that has a value, as a majority of its replicas shows it.
struct RowDigest {
  Bytes key;                ///< ring::Key::bytes
  std::uint64_t content{};  ///< a hash of values and deadlines, and of a register's type and version
  std::vector<WriteDigest> writes{};
  friend bool operator==(const RowDigest&, const RowDigest&) = default;
};

struct SiteDigestsReply {
  std::vector<RowDigest> rows{};  ///< in the order of ring::Key
  Token reached{};                ///< the ranges were read up to this token
  bool matches{};                 ///< the rows are left out, because they have the request's sum
};
/// Reads the first digests in some ranges of a partition. The caller need not be a consumer.
struct SiteDigests {
  using Reply = SiteDigestsReply;
  PartitionId partition;
  Bytes ranges;                       ///< format::encode_ranges()
  std::uint64_t sum{};                ///< of the caller's own digests in them
  bool with_hidden{};                 ///< also lists the values that are stored, and that no client sees
  std::vector<ClusterId> standbys{};  ///< consumers of the site that answers
};

/// Asks a site to pass a SiteHello or SiteDigests on to one of its sources. The caller need not be a consumer.
template <class Request>
struct Relayed {
  using Reply = Request::Reply;
  std::vector<ClusterId> path;  ///< each site pulls from the next, and the last one answers
  Request request{};
};

/// Concludes the resume that a source has left to its consumer (SiteHomesReply::pending_resume).
struct SiteCompared {
  using Reply = Acknowledged;
  std::uint64_t resume{};
  std::string objection{};  ///< as in ring::DeferredResume
};

struct SiteBaselinesReply {
  std::vector<Bytes> updates{};
  std::uint64_t digest{};  ///< for SiteHeader::baselines; 0 if the caller still lacks some
};
/// Fetches the source's updates of baselines (causal/baselines.hpp). The caller need not be a consumer.
struct SiteBaselines {
  using Reply = SiteBaselinesReply;
  std::vector<std::uint64_t> held{};  ///< the names of those that the caller has, ascending
};

struct LinkProgressReply {
  Moment now;
  std::vector<Confirmation> partitions{};  ///< without their `seen`
  std::string problem{};                   ///< these three as in LinkReport
  bool refused{};
  Bytes key{};
};
/// Asks a node of the own cluster how far it knows one direction to have come.
struct LinkProgress {
  using Reply = LinkProgressReply;
  ClusterId site;
  bool consumer{};  ///< the direction to that site; otherwise the one from it
};

struct LinkResyncReply {
  std::vector<PartitionId> started;
};
/// Asks a member of the own cluster to resync those of the partitions that it pulls.
struct LinkResync {
  using Reply = LinkResyncReply;
  ClusterId source;
  std::vector<PartitionId> partitions;
};

}  // namespace starling::wire
