#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "wire/request.hpp"
/// The messages of anti-entropy: part of wire::Message.
namespace starling::wire {

/// Begins a look at what two replicas hold of all partitions that both own: a mark for each of
/// them, in order (repair/marks.hpp). Marks are salted with the request.
struct RepairMarks {
  RequestId request;
  Epoch epoch;
  Bytes marks;
  friend bool operator==(const RepairMarks&, const RepairMarks&) = default;
};
/// What one replica holds of one partition.
struct RepairView {
  PartitionId partition;
  Bytes seen;  ///< causal::encode
  bool tree_built{};
  std::uint64_t root{};  ///< of the tree
  friend bool operator==(const RepairView&, const RepairView&) = default;
};
/// Answers marks with the views of those that differ; then that is answered, with `views_wanted`
/// no more, by the other side's views of the same partitions. Now both know both.
struct RepairViews {
  RequestId request;
  std::optional<Error> error;
  Epoch epoch;
  bool views_wanted{};
  std::uint32_t compared{};  ///< of so many marks this tells; the others did not fit
  std::vector<RepairView> views;
  friend bool operator==(const RepairViews&, const RepairViews&) = default;
};

/// "I have seen this; what do I lack?" The answer is a page of what a replica lacks: see storage::ScanUnseen.
struct PullRequest {
  RequestId request;
  Epoch epoch;
  PartitionId partition;
  Bytes seen;
  Bytes after;
  std::uint32_t bytes_max{};
  bool whole{};  ///< only if the replica lacks nothing that it may have acknowledged
  Duration ttl{};
  bool lists_held{};
  Epoch stale_before{};  ///< with `lists_held`: the sender's ring::Member::stale_before
  friend bool operator==(const PullRequest&, const PullRequest&) = default;
};
struct PullReply {
  RequestId request;
  std::optional<Error> error;
  Bytes seen;             ///< the replier's, as of this page
  std::vector<Row> rows;  ///< not filled: as they are stored there, which `seen` completes
  Bytes complete_to;
  Bytes held{};  ///< storage::ScanUnseenAnswer::held, encoded; empty unless asked for
  /// storage::ScanUnseenAnswer::old_keys; absent unless asked for, or if the replier may have lost rows.
  std::optional<std::vector<Token>> old_keys{};
  bool stale{};  ///< with an error: the replier has to resync itself
  bool busy{};   ///< the replier serves clients. A pending replica cannot tell, because it is not asked to read
  Bytes reaped{};  ///< storage::ScanUnseenAnswer::reaped, encoded; empty from an older release
  friend bool operator==(const PullReply&, const PullReply&) = default;
};

/// Asks for sums of a Merkle tree folded to 2^bits leaves: of the 16 under each of these nodes of the tree folded to
/// 2^(bits-4). No nodes: sums were found to differ and no key does, so each side throws its tree away.
struct SumsRequest {
  RequestId request;
  Epoch epoch;
  PartitionId partition;
  std::uint32_t bits{};
  std::vector<std::uint32_t> nodes;
  Duration ttl{};
  friend bool operator==(const SumsRequest&, const SumsRequest&) = default;
};
/// No sums: the tree has fewer leaves than that.
struct SumsReply {
  RequestId request;
  std::optional<Error> error;
  std::vector<std::uint64_t> sums;
  friend bool operator==(const SumsReply&, const SumsReply&) = default;
};
/// Asks for the live keys of one leaf of a tree folded to 2^bits leaves, with their digests.
struct DigestsRequest {
  RequestId request;
  Epoch epoch;
  PartitionId partition;
  std::uint32_t bits{};
  std::uint32_t leaf{};
  Bytes after;
  Duration ttl{};
  friend bool operator==(const DigestsRequest&, const DigestsRequest&) = default;
};
struct DigestsReply {
  struct Row {
    Bytes key;
    std::uint64_t digest{};
    friend bool operator==(const Row&, const Row&) = default;
  };
  RequestId request;
  std::optional<Error> error;
  std::vector<Row> rows;
  Bytes complete_to;
  friend bool operator==(const DigestsReply&, const DigestsReply&) = default;
};

/// From a former owner of partitions: what it has seen of them. Their present owner fetches
/// what it lacks of that, and says when it lacks nothing.
struct LeftoverOffer {
  RequestId request;
  Epoch epoch;  ///< of the sender's ring
  std::vector<RepairView> views;
  friend bool operator==(const LeftoverOffer&, const LeftoverOffer&) = default;
};
struct LeftoverReply {
  RequestId request;
  std::optional<Error> error;
  std::vector<PartitionId> covered;  ///< of these the sender of the offer has nothing that the replier lacks
  friend bool operator==(const LeftoverReply&, const LeftoverReply&) = default;
};

/// Under this ring, the sender holds all that the other unfenced replicas had when the fences went up.
struct BarrierPassed {
  Epoch epoch;
  friend bool operator==(const BarrierPassed&, const BarrierPassed&) = default;
};

/// Asks a replica for its digests of keys that have expired at the sender (expiry/batch.hpp).
struct ExpiryCheck {
  RequestId request;
  Epoch epoch;            ///< of the sender's ring
  std::uint64_t round{};  ///< to be promised for the atomic keys
  std::vector<Bytes> keys{};
  friend bool operator==(const ExpiryCheck&, const ExpiryCheck&) = default;
};
/// The states of such keys after their removal, filled and encoded.
struct ExpiryMerge {
  RequestId request;
  Epoch epoch;
  std::uint64_t round{};
  std::vector<Row> rows{};
  friend bool operator==(const ExpiryMerge&, const ExpiryMerge&) = default;
};
/// Answers both.
struct ExpiryReply {
  RequestId request;
  std::vector<std::uint64_t> digests{};  ///< one for each key of a check, 0 if it is refused; none if all are
  friend bool operator==(const ExpiryReply&, const ExpiryReply&) = default;
};

/// An operator wants tombstones reaped now.
struct Reclaim {
  friend bool operator==(const Reclaim&, const Reclaim&) = default;
};

}  // namespace starling::wire
