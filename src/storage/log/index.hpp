#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "storage/log/place.hpp"

namespace starling::storage::log {

/// Maps the ids of one table to places in the log, in token order. A three-level B-tree with 24-byte slots, whose
/// leaves are between half full and full.
class Index {
 public:
  struct Slot {
    [[no_unique_address]] SlotId id;  ///< `place` begins in its padding
    Place place;
  };

  Index();

  /// Returns the place of `id`, or an empty place.
  Place find(SlotId id) const;
  /// Looks up many ids, overlapping their cache misses.
  void find_all(std::span<const SlotId> ids, std::span<Place> places) const;
  /// Returns the previous place. An empty `place` removes the id.
  Place set(SlotId id, Place place);
  std::size_t size() const { return size_; }

  /// Visits the slots from `first` on until `visit` returns false. `visit` must not change the index.
  template <class Visit>
  void visit_from(SlotId first, const Visit& visit) const {
    for (Position at = position_of(first); at.branch < branches_.size(); ++at.branch, at.leaf = 0) {
      const auto& leaves = branches_[at.branch].children;
      for (; at.leaf < leaves.size(); ++at.leaf, at.slot = 0)
        for (const auto& slots = leaves[at.leaf].children; at.slot < slots.size(); ++at.slot)
          if (!visit(slots[at.slot])) return;
    }
  }

 private:
  /// `id` is a lower bound of the children's ids.
  template <class Child>
  struct Node {
    SlotId id;
    std::vector<Child> children;
  };
  using Leaf = Node<Slot>;
  using Branch = Node<Leaf>;

  /// The position of an id, or its insertion point.
  struct Position {
    std::uint32_t branch{};
    std::uint16_t leaf{};
    std::uint16_t slot{};
  };
  struct Found {
    Token token;
    Position position;
  };

  template <class Child>
  static std::size_t first_from(const std::vector<Child>& children, SlotId id, std::size_t guess);
  template <class Child>
  static std::size_t last_up_to(const std::vector<Child>& children, SlotId id, std::size_t guess);
  template <class Child>
  static void split(std::vector<Node<Child>>& nodes, std::size_t at);
  /// Finds the branch and estimates the leaf.
  Position guess_leaf(SlotId id) const;
  /// Finds the leaf and estimates the slot.
  Position guess_slot(Position guess, SlotId id) const;
  Position position_from(Position near, SlotId id) const;
  Position position_of(SlotId id) const;
  bool holds(const Position& at, SlotId id) const;
  Found& cached(SlotId id) const { return found_[id.token.value % found_.size()]; }
  const std::vector<Slot>& leaf_at(const Position& at) const { return branches_[at.branch].children[at.leaf].children; }
  void erase(const Position& at);

  std::vector<Branch> branches_;  ///< the first branch and its first leaf are never removed
  std::size_t size_{};
  /// Recent lookups, possibly stale. A write looks up its key several times.
  mutable std::array<Found, 256> found_{};
};

}  // namespace starling::storage::log
