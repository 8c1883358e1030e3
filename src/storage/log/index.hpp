#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "storage/log/place.hpp"

namespace starling::storage::log {

/// Where the entries of one table stand, in the order of their tokens: a tree of three levels, 24 bytes an entry and
/// about a third more for what is free in its leaves.
class Index {
 public:
  struct Slot {
    [[no_unique_address]] SlotId id;  ///< `place` begins in its padding
    Place place;
  };

  Index();

  /// Nowhere where there is none.
  Place find(SlotId id) const;
  /// The same for many, whose waits for memory overlap.
  void find_all(std::span<const SlotId> ids, std::span<Place> places) const;
  /// Returns what was there before. Nowhere removes it.
  Place set(SlotId id, Place place);
  std::size_t size() const { return size_; }

  /// Every slot from `first` on, until `visit` returns false. It must not change the index.
  template <class Visit>
  void visit_from(SlotId first, const Visit& visit) const {
    for (Spot at = spot_of(first); at.branch < branches_.size(); ++at.branch, at.leaf = 0) {
      const auto& leaves = branches_[at.branch].children;
      for (; at.leaf < leaves.size(); ++at.leaf, at.slot = 0)
        for (const auto& slots = leaves[at.leaf].children; at.slot < slots.size(); ++at.slot)
          if (!visit(slots[at.slot])) return;
    }
  }

 private:
  /// What stands in it has `id` at least.
  template <class Child>
  struct Node {
    SlotId id;
    std::vector<Child> children;
  };
  using Leaf = Node<Slot>;
  using Branch = Node<Leaf>;

  /// Where an id stands, or would.
  struct Spot {
    std::uint32_t branch{};
    std::uint16_t leaf{};
    std::uint16_t slot{};
  };
  struct Found {
    Token token;
    Spot spot;
  };

  template <class Child>
  static std::size_t first_from(const std::vector<Child>& children, SlotId id, std::size_t guess);
  template <class Child>
  static std::size_t last_up_to(const std::vector<Child>& children, SlotId id, std::size_t guess);
  template <class Child>
  static void split(std::vector<Node<Child>>& nodes, std::size_t at);
  /// The right branch, and a guess at the leaf.
  Spot guess_leaf(SlotId id) const;
  /// From there the right leaf, and a guess at the slot.
  Spot guess_slot(Spot guess, SlotId id) const;
  Spot spot_from(Spot near, SlotId id) const;
  Spot spot_of(SlotId id) const;
  bool holds(const Spot& at, SlotId id) const;
  Found& remembered(SlotId id) const { return found_[id.token.value % found_.size()]; }
  const std::vector<Slot>& leaf_at(const Spot& at) const { return branches_[at.branch].children[at.leaf].children; }
  void erase(const Spot& at);

  std::vector<Branch> branches_;  ///< the first one, and its first leaf, stay
  std::size_t size_{};
  /// Where ids stood lately, and may stand still: a write looks its key up several times.
  mutable std::array<Found, 256> found_{};
};

}  // namespace starling::storage::log
