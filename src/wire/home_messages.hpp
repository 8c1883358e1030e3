#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "wire/site_messages.hpp"

/// The requests about the homes and copies of atomic keys (sites/homes/service.hpp). Homes travel as ring::encode()
/// writes them.
namespace starling::wire {

struct SiteHomesReply {
  Bytes homes;                     ///< empty if they have the hash `known`
  Epoch epoch;                     ///< of a ring that has them
  std::uint64_t time_ms{};         ///< has certainly passed at the source
  std::uint64_t latest_ms{};       ///< has certainly not; 0: unknown
  std::uint64_t crossed_ms{};      ///< of its ring::Failover
  std::uint64_t pending_resume{};  ///< the id of the caller's ring::DeferredResume there
};
/// Returns the homes of another site, after a ring::HomesChange if there is one. Only a consumer may change them.
struct SiteHomes {
  using Reply = SiteHomesReply;
  std::uint64_t known{};
  std::optional<Bytes> homes{};
  std::optional<Bytes> expected{};
  bool adds_link{};            ///< only then do homes that are not shared yet take a change
  std::uint64_t crossed_ms{};  ///< of the caller's ring::Failover
};

struct AtomicBucketsReply {
  std::vector<Bytes> buckets;
  std::vector<Bytes> with_items{};    ///< those among them that have atomic items; only a member tells
  std::vector<ClusterId> uncopied{};  ///< for another site: the homes from which this one does not pull
};
/// Asks another site, or a member for its own storage, which buckets have atomic keys or items.
struct AtomicBuckets {
  using Reply = AtomicBucketsReply;
};

/// The copies of a partition have every write that was done at their home by this time, or before this ring.
struct Copied {
  PartitionId partition{};
  std::uint64_t time_ms{};  ///< 0: unknown
  Epoch epoch{};
  std::uint64_t version_max{};  ///< none of these writes has a higher version, even if its key is deleted
  std::uint64_t age_ms{};       ///< of `time_ms`, by the member's monotonic clock; 0: unknown
  std::int64_t skew_ms{};       ///< at its last contact, as in LinkReport
};
struct CopyProgressReply {
  std::vector<Copied> partitions;
};
/// Asks a member how far it has copied from `source`.
struct CopyProgress {
  using Reply = CopyProgressReply;
  ClusterId source;
  Epoch epoch;  ///< the asker's. A member with an older ring may copy other buckets, and reports nothing
};

/// Asks a member to refuse new writes to the buckets that these homes stop. It answers once the others have ended.
struct DrainWrites {
  using Reply = Acknowledged;
  Bytes homes;
};

}  // namespace starling::wire
