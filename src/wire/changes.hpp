#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "base/value_type.hpp"
#include "causal/seen.hpp"

/// The change feed as nodes and sites exchange it (feed/service.hpp).
namespace starling::wire {

/// Selects among the clients' keys and items.
struct ChangeFilter {
  bool registers_only{};
  bool only_listed{};            ///< selects the listed buckets; otherwise all others
  std::vector<Bytes> buckets{};  ///< ascending
};

/// The present state of a key, as a read at a majority shows it.
struct Change {
  Bytes key;                               ///< ring::Key::bytes
  bool deleted{};                          ///< or expired
  std::vector<Bytes> values{};             ///< a register has one
  std::vector<std::uint64_t> deadlines{};  ///< of each value; empty if none expires
  std::uint64_t version{};                 ///< of a register that is not deleted
  ValueType type{};
  Bytes receipts{};  ///< of a register, also of a deleted one; empty if the source does not tell them
};

/// A reader's place in one partition. The position is opaque, and empty at the start. It is not bound to a filter: a
/// reader that selects further keys must start again.
struct PartitionPosition {
  PartitionId partition;
  Bytes position{};
};

/// The news of one partition. A *first pass* returns all its keys in the order of ring::Key, and no deletes.
struct PartitionChanges {
  PartitionId partition;
  std::optional<Error> error{};   ///< after `position_expired` the reader must start again; others are temporary
  std::vector<Change> changes{};  ///< all of one pass, in the order of ring::Key
  Bytes position{};               ///< empty: unchanged
  bool first_pass{};              ///< the request's position was at the start, or within the first pass
  Bytes reached{};                ///< the key up to which an unfinished pass has come; empty if it has ended
  bool behind{};                  ///< it may lack writes that were done before SiteChangesReply::time_ms
};

struct SiteChangesReply {
  std::vector<PartitionChanges> partitions;  ///< leaves out those that are unchanged and not behind
  std::uint64_t time_ms{};                   ///< had certainly passed at the source before it read these states
  Epoch epoch{};  ///< of the answering node then; a majority was searched under this ring or a later one
  /// Bounds the versions of the registers that these positions have passed, including the deleted ones.
  std::uint64_t version_max{};
  /// The answering node has never seen the caller suspended. A position then expires only if writes were lost.
  bool has_kept_deletes{};
  /// Some replica has been running since then, so the site has not been rolled back meanwhile. 0: unknown.
  std::uint64_t running_since_ms{};
};
/// Reads the changes of some partitions. Earlier ones have priority if the reply cannot hold all.
struct SiteChanges {
  using Reply = SiteChangesReply;
  std::vector<PartitionPosition> partitions;
  ChangeFilter filter{};
  std::uint32_t bytes_max{};  ///< of the changes; the first always fits. 0: the default
  Duration wait{};            ///< for a change, unless the position of a partition is behind
};

/// Asks a replica for the next keys of a partition that have dots outside `since`.
struct NameSearch {
  PartitionId partition;
  Epoch version;
  causal::Seen since;
  causal::Seen known{};  ///< FoundNames::seen abbreviates none of these, nor of `since`
  Bytes after{};
  std::uint32_t names_max{};  ///< 0: asks only for `seen`
  causal::Seen unsettled{};   ///< as in storage::WatchPass
};

struct FoundNames {
  std::optional<Error> error{};
  std::vector<Bytes> keys{};  ///< in the order of ring::Key
  Bytes complete_to{};        ///< empty: the search has reached the end of the partition
  causal::Seen seen{};        ///< abbreviated
  bool lacks_deletes{};       ///< it may have reaped deletes outside `since` that it cannot name
  bool holds_unsettled{};     ///< as in storage::ScanAnswer
};

/// Counts the writes of one process.
struct WriteCount {
  std::uint64_t boot{};
  std::uint64_t count{};
};
/// The partitions in which a reader with the request's filter may find something new at this replica.
struct ChangedPartitions {
  struct Partition {
    PartitionId id;
    std::uint64_t count{};  ///< of its last such write
  };
  WriteCount as_of;                     ///< from before the searches
  Epoch epoch{};                        ///< of the replica's ring
  std::vector<Partition> partitions{};  ///< those with a write after FindNames::known
};

struct FindNamesReply {
  std::vector<FoundNames> partitions;  ///< for the first searches, at least one; the others are postponed
  std::uint64_t write_stamp{};         ///< from before the searches; for a member of 0.6.0
  std::uint64_t highest_round{};       ///< from after them; it bounds the versions of the registers that were swept
  std::uint64_t running_since_ms{};    ///< of this process; 0: unknown
  std::optional<ChangedPartitions> changed{};  ///< 0.6.0 does not tell
};
/// Sent between the members of one cluster.
struct FindNames {
  using Reply = FindNamesReply;
  std::vector<NameSearch> searches;
  ChangeFilter filter;
  WriteCount known{};  ///< the sender knows of the changes up to here
  Duration wait{};     ///< for a further change, if there are no searches
};

}  // namespace starling::wire
