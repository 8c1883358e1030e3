#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/error.hpp"
#include "causal/offer.hpp"
#include "storage/healing_commands.hpp"

/// The commands behind links and the change feed: part of storage::Command and storage::Answer. The reads are
/// `not_ready` for a partition that is recovering. A *plain* row is one for which ring::holds_plain_values() is true.
namespace starling::storage {

/// The keys of a partition that a pass has not reached yet.
struct RemainingKeys {
  PartitionId partition;
  Token first, last;  ///< the partition's range
  ring::Key after{};  ///< empty bytes: from `first`
};

/// Reads the plain rows with dots outside `since`, in the order of their keys. Counts as a read.
struct ReadChanges {
  struct Partition {
    RemainingKeys keys;
    causal::Seen since;  ///< may be abbreviated. If it is ahead of this replica's actor, that actor is retired
    bool resync{};       ///< makes it a resync even if `since` lacks no reaped delete
  };
  std::vector<Partition> partitions;
  std::vector<ClusterId> assumed_sites{};  ///< rows that have just come from these may be left out
  std::uint32_t bytes_max{};               ///< of all rows, which may exceed it by one row
};
struct ChangedRows {
  PartitionId partition;
  std::optional<Error> error{};
  /// As of this page. An actor with many gaps has only its base, on a later page or if `since` has the rest.
  causal::Seen seen{};
  std::vector<UnseenRow> rows{};
  ring::Key complete_to{};         ///< empty bytes: to the end
  causal::Seen assumed{};          ///< the dots of the rows that were left out
  causal::Seen relayed{};          ///< of a first page, for causal::Offer
  causal::VersionVector reaped{};  ///< likewise, of any page; empty if the reader has no use for it
  /// The dots of the siblings in the page's range, and perhaps others that the replica holds. It is unset if the cache
  /// has named the rows and all were there. A walk cannot tell a lost row from a replaced one.
  std::optional<causal::Seen> held{};
  /// Implies `held`. If only a later page is a resync, a tombstone was reaped during the pass, which must begin again.
  bool resync{};
  std::uint64_t bytes_left{};  ///< an estimate for the rest of the pass
  bool actor_retired{};
};
struct ReadChangesAnswer {
  std::vector<ChangedRows> pages;        ///< none for a partition without news
  std::vector<PartitionId> postponed{};  ///< may have news, but the command has used up its bytes or its time
};

/// Returns ChangedRows::held for the next keys up to the token `keys.last`, which may be any. Counts as a read.
struct ListHeld {
  RemainingKeys keys;
};
struct ListHeldAnswer {
  causal::Seen held;
  ring::Key complete_to{};  ///< empty bytes: to the end
};

/// Names the clients' keys and items that have had writes outside `since`. Counts as a read.
struct FindChanged {
  struct Partition {
    RemainingKeys keys;
    causal::Seen since;         ///< may be abbreviated
    causal::Seen known{};       ///< the answer's `seen` abbreviates none of these, nor of `since`
    std::uint32_t names_max{};  ///< 0: asks only for `seen`
    causal::Seen unsettled{};   ///< as in WatchPass
  };
  std::vector<Partition> partitions;
  bool registers_only{};
  bool only_listed{};            ///< selects the listed buckets; otherwise all others
  std::vector<Bytes> buckets{};  ///< ascending
};
struct ChangedKeys {
  std::vector<ring::Key> keys{};  ///< in order
  ring::Key complete_to{};        ///< empty bytes: to the end
  causal::Seen seen{};            ///< abbreviated
  bool lacks_deletes{};           ///< deletes outside `since` may be reaped, so that their keys cannot be named
  bool holds_unsettled{};         ///< as in ScanAnswer
};
struct FindChangedAnswer {
  /// For the first partitions, at least one. After some walks the command ends, so that requests can pass.
  std::vector<Result<ChangedKeys>> partitions;
};

/// Joins plain rows of another site, in their order, and adopts the offers that are met. The other offers wait in
/// memory. Durable when answered.
struct MergeLinked {
  struct Partition {
    PartitionId partition;
    std::vector<UnseenRow> rows{};  ///< stripped or filled
    causal::VersionVector base{};   ///< fills the rows
    std::optional<causal::Offer> offer{};
    causal::Seen unclaimed{};  ///< relayed dots that every replica has reported as `lacking`
  };
  ClusterId source;  ///< zero for rows that the other sites do not have
  std::vector<Partition> partitions;
};
struct MergeLinkedAnswer {
  struct Partition {
    std::optional<Error> error{};  ///< a row was refused, or the offer is outdated; the other rows are joined
    bool is_behind{};              ///< an offer has not been adopted, so another replica may have more
    causal::Seen lacking{};        ///< the offer's relayed dots that this replica has not seen
    Bytes error_key{};             ///< of the refused row, if the key itself is the cause
  };
  std::vector<Partition> partitions;  ///< in the order of the command
  std::vector<Bytes> items{};         ///< that have changed: their watches are to wake
};

/// Replaces the next plain values that another site has seen and does not hold by tombstones with new dots. Durable
/// when answered.
struct DeleteAbsent {
  RemainingKeys keys;
  causal::Seen absent;           ///< the other site's `seen` without its `held`; an alias counts as its dot
  std::uint64_t hlc{};           ///< of the tombstones
  std::vector<Token> skipped{};  ///< ascending; their keys stay as they are
};
struct DeleteAbsentAnswer {
  std::vector<UnseenRow> rows{};  ///< filled: for the other replicas
  /// For causal::Offer::required: the new dots, and on the first page all that the replica had seen before.
  causal::Seen required{};
  ring::Key complete_to{};     ///< empty bytes: to the end
  std::vector<Bytes> items{};  ///< as in MergeLinkedAnswer
};

}  // namespace starling::storage
