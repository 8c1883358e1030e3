#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "ring/domains.hpp"
#include "ring/ring.hpp"

/// Gives each node few partners where machines run several nodes, so that its messages share packets and syncs.
///
/// All partitions stand in one fixed line. Each machine cuts that line into a slice for each of its nodes, by weight,
/// and a node gets partitions from its own slice. Two nodes then share partitions only if their slices overlap: with
/// equal machines, a node has one partner on each other machine. Slices cost neither balance nor spread, because every
/// machine can still take every partition. Only rounding can force a replica out of its slice.
///
/// The ring records the order of each machine's slices (Member::slice), so every step of a series has the same goal.
namespace starling::ring {

class Slices {
 public:
  Slices() = default;
  /// `members` are sorted by domain. A member's slice is the whole line if its machine's slices are not numbered.
  Slices(std::span<const Member> members, const Domains& domains, std::uint32_t partitions, std::uint32_t length);

  bool contain(std::size_t member, std::size_t partition) const {
    return slices_[member].first <= positions_[partition] && positions_[partition] < slices_[member].end;
  }

 private:
  struct Slice {
    std::uint64_t first{}, end{};
  };

  std::vector<std::uint32_t> positions_;  ///< by partition
  std::vector<Slice> slices_;             ///< by member
};

/// Returns whether any member has a numbered slice.
bool has_slices(std::span<const Member> members);
/// Returns whether two members share a machine. Joining members do not count.
bool has_shared_machine(std::span<const Member> members);
/// Returns whether members share machines without slices, so that numbering them would move partitions.
inline bool is_ungrouped(std::span<const Member> members) {
  return has_shared_machine(members) && !has_slices(members);
}

/// Numbers the slices of each machine that has several members, so that little moves. Numbered members keep their
/// order, other owners are ordered by their `present` partitions, and new members are spread between them.
void number_slices(std::span<Member> members, const Assignment& present = {});

}  // namespace starling::ring
