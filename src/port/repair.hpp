#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "ring/policy.hpp"

/// What may be asked about anti-entropy (part of port/client.hpp).
namespace starling::port {

struct RepairStatusRequest {};
/// Compare with the other replicas now, and not only when it is time: one partition, or without it
/// all that this node has.
struct RepairNowRequest {
  std::optional<PartitionId> partition;
  bool reclaim{};  ///< all members also reap their tombstones now, and those that are down are excluded
  std::optional<ring::Requester> requester{};
  bool erase{};  ///< all members also erase from their files what has been deleted so far
};

/// How far this node's partitions are known to be what the other replicas hold.
struct RepairStatusReply {
  /// A node that has partitions in common with this one.
  struct Peer {
    NodeId node;
    std::string name;
    bool reachable{};
    std::uint64_t hints_owed{};
    std::optional<Duration> owed_for;  ///< since the first of them was found here; none: nothing is owed
  };
  /// Another replica of a partition.
  struct Copy {
    NodeId peer;
    std::optional<Duration> verified;  ///< so long ago both were last found to hold the same; none: not yet
    bool differs{};                    ///< at the last look
    std::uint64_t bytes_fetched{};     ///< from there, since the node started
    std::uint64_t bytes_sent{};        ///< to there, likewise
  };
  struct Partition {
    PartitionId partition;
    std::vector<Copy> copies;
    std::uint64_t tombstones{};
    std::vector<NodeId> waits_for;  ///< until these have seen the tombstones, none of them goes
  };

  Duration interval{};           ///< within which each copy is to be verified again
  Duration kept_for{};           ///< how long this account has been kept: since the node started
  std::uint64_t rows_pulled{};   ///< from others, since the start
  std::uint64_t bytes_pulled{};  ///< of these rows
  std::uint64_t bytes_sent{};    ///< to others that pulled
  std::vector<Peer> peers;
  std::vector<Partition> partitions;
};
struct RepairNowReply {
  std::uint32_t partitions{};  ///< so many will be compared
  std::uint64_t ordered_ms{};  ///< with `erase`: it is done when Erasure::erased_ms has reached this
};

/// What former actors cost a node (docs/internals/ageing.md).
struct Age {
  std::uint64_t actors{};           ///< of its partition that has had the most
  std::uint64_t context_entries{};  ///< the most that a partition's clock has outside its baseline
  std::uint64_t baseline_bytes{};
};

/// How far the cluster has erased deleted data from its files. Times are milliseconds since 1970.
struct Erasure {
  /// A member that has not finished its part.
  struct Delay {
    NodeId node;
    std::string waits_for;  ///< one word, for programs
    std::string text;       ///< a sentence
  };
  std::optional<std::uint64_t> erased_ms{};   ///< no member's files hold anything that was deleted before this
  std::optional<std::uint64_t> ordered_ms{};  ///< of the last order
  bool in_progress{};                         ///< some member is still working on that order
  std::uint64_t within_ms{};                  ///< the setting
  std::uint64_t overdue_ms{};                 ///< by how much `erased_ms` is older than that allows
  std::vector<Delay> delays{};                ///< those that others wait for come first
};

/// One kind of garbage, as the status shows it.
struct Garbage {
  std::string kind;
  std::uint64_t amount{};  ///< over all members that have reported
  std::uint64_t own{};     ///< as this node counts it
  std::string waits_for;   ///< one word, for programs
  std::string text;        ///< all of that as a sentence
};

}  // namespace starling::port
