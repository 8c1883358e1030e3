#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"
#include "ring/member.hpp"
#include "ring/policy.hpp"

namespace starling::ring {

/// Returns the partition of a token in a ring of so many.
inline PartitionId partition_of(Token token, std::uint32_t partitions) {
  return {static_cast<std::uint16_t>((static_cast<unsigned __int128>(token.value) * partitions) >> 64)};
}

inline constexpr std::uint32_t partitions_max = 4096;
inline constexpr std::uint32_t replicas_max = 16;  ///< the longest preference list; Ring::make() and plan() refuse more
inline constexpr std::size_t ancestors_max = 32;

/// N distinct members in the order in which they are asked. Dynamo §4.3.
using PreferenceList = std::vector<NodeId>;
/// One list for each partition.
using Assignment = std::vector<PreferenceList>;

/// How far a change from one assignment to the next has come. While it is under way every write is
/// made under both; reads go by the present one until all newcomers hold what they own, then by the next.
enum class Stage : std::uint8_t { settled, read_old, read_new };
inline constexpr Stage last_stage = Stage::read_new;

/// All that a ring says, unchecked.
struct RingParts {
  ClusterId cluster;
  Epoch epoch;
  std::uint32_t replicas{};  ///< N as configured; lists are shorter while the cluster is smaller
  Stage stage{Stage::settled};
  std::vector<Member> members;
  Assignment present;
  Assignment next;              ///< none where the ring is settled
  std::vector<Epoch> versions;  ///< for each partition; none: all are of this epoch
  std::vector<LineageId> lineages;
  Policy policy{};
  /// Without Feature::incarnations, Ring::make() drops the following and the members' incarnations.
  std::vector<std::uint64_t> ancestors{};
  bool has_moved{};
  std::uint32_t replicas_before{};
};

/// Who owns what: Q equal partitions of the hash space, a preference list for each. Immutable;
/// a change is a series of new rings, each with the next epoch (ring/change.hpp).
///
/// In a ring that changes a partition that moves has two lists, which differ in one place: one
/// member comes, or goes, or both. Lists of one assignment are equally long. Members are joining in
/// the first stage of a change only, and are in no present list.
class Ring {
 public:
  /// Checks every invariant: distinct members (sorted here), 1 to partitions_max lists of distinct
  /// members, equally long, an id and an epoch. `invalid` with the one that is broken.
  static Result<Ring> make(RingParts parts);
  /// A settled one.
  static Result<Ring> make(ClusterId cluster, Epoch epoch, std::uint32_t replicas, std::vector<Member> members,
                           Assignment assignment);
  RingParts parts() const;

  ClusterId cluster() const { return cluster_; }
  Epoch epoch() const { return epoch_; }
  /// N as configured. Lists are shorter in a small cluster, and follow a new N one place at a time, so quorums must go
  /// by a list's length.
  std::uint32_t replicas() const { return replicas_; }
  /// Returns the N that an abort returns to, or 0 unless N is changing.
  std::uint32_t replicas_before() const { return replicas_before_; }
  std::uint32_t partitions() const { return partitions_; }
  Stage stage() const { return stage_; }
  bool settled() const { return stage_ == Stage::settled; }
  /// That were begun by force on the way to this ring, oldest first (ring/lineage.hpp).
  std::span<const LineageId> lineages() const { return lineages_; }
  /// Returns hash_of() the last rings before this one in its lineage, newest first.
  std::span<const std::uint64_t> ancestors() const { return ancestors_; }
  /// Returns whether the first partition has changed its replicas since the founding.
  bool has_moved() const { return has_moved_; }
  /// Holds a secret and token hashes: never show it to clients or in logs.
  const Policy& policy() const { return policy_; }
  std::span<const Member> members() const { return members_; }
  const Member* find(NodeId id) const;
  /// See Member. Both return false for a non-member.
  bool is_fenced(NodeId id) const;
  bool is_excluded(NodeId id) const;
  /// Who decides on the next ring: everybody but those who are still joining.
  std::vector<NodeId> voters() const;

  /// token · Q / 2⁶⁴: partitions are in token order.
  PartitionId partition_of(Token token) const { return ring::partition_of(token, partitions_); }
  /// The first and the last token of a partition.
  Token first_token(PartitionId partition) const;
  Token last_token(PartitionId partition) const;

  /// Whom reads ask.
  std::span<const NodeId> preference_list(PartitionId partition) const;
  /// A write needs its quorum in each of them: the present list and the next one, the same twice where
  /// the partition does not move.
  std::array<std::span<const NodeId>, 2> write_lists(PartitionId partition) const;
  /// Everybody who takes writes of it: those whom reads ask, then those whom they do not.
  PreferenceList owners(PartitionId partition) const;
  /// It is one of the owners.
  bool owns(NodeId node, PartitionId partition) const;
  /// The epoch in which it began to be read and written as it is now. Requests between nodes carry it: two nodes that
  /// agree on it treat the partition alike, whatever else their rings say.
  Epoch version(PartitionId partition) const;

  bool moving(PartitionId partition) const { return newcomer(partition) || leaver(partition); }
  /// Who is in the next list only.
  std::optional<NodeId> newcomer(PartitionId partition) const;
  /// Who is in the present list only.
  std::optional<NodeId> leaver(PartitionId partition) const;
  const std::vector<PartitionId>& moving_partitions() const { return moving_; }
  /// The nodes that must hold all of it before reads go by the next list: the newcomer, or else those that stay. A
  /// write may lie at a majority of the present list and at a minority of the shorter next one.
  PreferenceList fetchers(PartitionId partition) const;

  std::vector<PartitionId> partitions_of(NodeId node) const;
  /// Everyone who shares at least one partition with `node`, itself not included; sorted.
  std::vector<NodeId> neighbours_of(NodeId node) const;

  friend bool operator==(const Ring&, const Ring&) = default;

 private:
  /// Lists one after the other, all equally long.
  struct Lists {
    std::size_t length{};
    std::vector<NodeId> nodes;
    std::span<const NodeId> of(PartitionId partition) const {
      return std::span(nodes).subspan(partition.value * length, length);
    }
    friend bool operator==(const Lists&, const Lists&) = default;
  };

  Ring() = default;
  Result<Lists> checked_lists(const Assignment& assignment) const;
  Result<> check_joining() const;
  Result<> check_moves() const;

  ClusterId cluster_;
  Epoch epoch_;
  std::uint32_t replicas_{};
  std::uint32_t partitions_{};
  Stage stage_{Stage::settled};
  std::vector<Member> members_;
  Lists present_;
  Lists next_;  ///< the same as `present_` where the ring is settled
  std::vector<PartitionId> moving_;
  std::vector<Epoch> versions_;
  std::vector<LineageId> lineages_;
  Policy policy_;
  std::vector<std::uint64_t> ancestors_;
  bool has_moved_{};
  std::uint32_t replicas_before_{};
};

/// Canonical bytes, for the disk and for peers. decode_ring() checks what Ring::make() checks, and
/// takes only what encode() makes.
Bytes encode(const Ring& ring);
Result<Ring> decode_ring(BytesView bytes);
inline std::uint64_t hash_of(const Ring& ring) { return hash64(encode(ring)); }

/// Fails with `unsupported`, and says why, if the cluster cannot hold sorted collections.
Result<> check_collections(const Ring& ring);
/// Likewise, and fails with `invalid` if the bucket's items are of the other kind, or `unavailable` while that changes.
Result<> check_item_kind(const Ring& ring, BytesView bucket, bool atomic);

}  // namespace starling::ring
