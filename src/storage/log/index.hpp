#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "storage/log/place.hpp"

namespace starling::storage::log {

/// Maps the ids of one table to places in the log, in token order. A three-level B-tree with 40-byte slots, whose
/// leaves grow and shrink in small steps.
class Index {
 public:
  using Payload = std::array<std::uint64_t, 2>;
  struct Slot {
    SlotId id;
    Place place;
    std::uint32_t tag{};  ///< 31 bits for the caller
    Payload payload{};    ///< for the caller too
  };

  Index();

  /// Returns the place of `id`, or an empty place.
  Place find(SlotId id) const;
  /// Looks up many ids, overlapping their cache misses.
  void find_all(std::span<const SlotId> ids, std::span<Place> places) const;
  /// Completes slots of which only the token is set, likewise. Skips a token that is missing or has an ordinal.
  void find_unshared(std::span<Slot> slots) const;
  /// Returns the previous place. An empty `place` removes the id.
  Place set(SlotId id, Place place) { return exchange({id, place}).place; }
  /// The same with a tag. Returns the previous slot.
  Slot exchange(const Slot& next);
  std::size_t size() const { return size_; }
  /// Returns whether a slot of the token has an ordinal other than 0.
  bool has_ordinal(Token token) const {
    const auto next = displaced_tags_.lower_bound({token});
    return next != displaced_tags_.end() && next->first.token == token;
  }

  /// Visits the slots from `first` on until `visit` returns false. `visit` must not change the index.
  template <class Visit>
  void visit_from(SlotId first, const Visit& visit) const {
    for (Position at = position_of(first); at.branch < branches_.size(); ++at.branch, at.leaf = 0) {
      const auto& leaves = branches_[at.branch].children;
      for (; at.leaf < leaves.size(); ++at.leaf, at.slot = 0)
        for (const auto& slots = leaves[at.leaf].children; at.slot < slots.size(); ++at.slot)
          if (!visit(unpack(slots[at.slot]))) return;
    }
  }

 private:
  /// The ordinal is almost always 0, so the tag takes its place.
  struct Packed {
    static constexpr std::uint32_t has_ordinal = 1U << 31;
    Token token;
    std::uint32_t tag_or_ordinal{};
    Place place;
    Payload payload{};
  };
  static_assert(sizeof(Packed) == 40);
  /// `id` is a lower bound of the children's ids.
  template <class Child>
  struct Node {
    SlotId id;
    std::vector<Child> children;
  };
  using Leaf = Node<Packed>;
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

  static SlotId id_of(const Packed& slot) {
    return {slot.token, std::max(slot.tag_or_ordinal, Packed::has_ordinal) - Packed::has_ordinal};
  }
  template <class Child>
  static SlotId id_of(const Node<Child>& node) {
    return node.id;
  }
  Slot unpack(const Packed& slot) const {
    const SlotId id = id_of(slot);
    return {id, slot.place, id.ordinal == 0 ? slot.tag_or_ordinal : displaced_tags_.at(id), slot.payload};
  }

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
  /// Calls `take(i, slot)` with the slot of each `id_at(i)`, or with null.
  void search_all(std::size_t count, const auto& id_at, const auto& take) const;
  bool holds(const Position& at, SlotId id) const;
  Found& cached(SlotId id) const { return found_[id.token.value % found_.size()]; }
  const std::vector<Packed>& leaf_at(const Position& at) const {
    return branches_[at.branch].children[at.leaf].children;
  }
  void erase(const Position& at);

  std::vector<Branch> branches_;  ///< the first branch and its first leaf are never removed
  std::size_t size_{};
  std::map<SlotId, std::uint32_t> displaced_tags_;  ///< of the slots with an ordinal
  /// Recent lookups, possibly stale. A write looks up its key several times.
  mutable std::array<Found, 256> found_{};
};

}  // namespace starling::storage::log
