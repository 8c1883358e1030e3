#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "redis/encoding/collection.hpp"
#include "redis/positions.hpp"
#include "redis/workspace.hpp"

namespace starling::redis {

/// A decoded collection. It has views into the stored form and the workspace, and charges for its work.
///
/// A change by name only appends or marks an element. The next access by position restores the order, so that many
/// changes cost one sort.
class Elements {
 public:
  Elements(ValueType type, Workspace& work) : type_(type), work_(&work) {}

  /// Returns false if the bytes are malformed.
  bool load(BytesView stored);
  /// Continues in another program, at the price of a load().
  void resume(Workspace& work);
  Bytes encode();

  ValueType type() const { return type_; }
  std::size_t size() const { return slots_.size() - removed_; }
  bool empty() const { return size() == 0; }
  /// Counts the marked elements too.
  std::size_t slots() const { return slots_.size(); }
  std::size_t encoded_bytes() const { return bytes_; }
  std::size_t memory_bytes() const { return slots_.size() * sizeof(Slot) + index_.size() * sizeof(index_[0]); }
  /// Returns whether there was a change since the last call.
  bool take_changed() { return std::exchange(changed_, false); }

  // By name: not for lists.

  std::optional<BytesView> find(BytesView name);
  std::optional<std::size_t> position_of(BytesView name);
  /// Returns whether the name is new.
  bool put(BytesView name, BytesView value = {});
  /// Returns whether the name was there.
  bool remove(BytesView name);

  // By position.

  Positions all() const { return {0, size()}; }
  Element at(std::size_t position);
  /// Counts as a change even if the range is empty.
  void erase(Positions range);
  void erase_each(std::span<const std::size_t> positions);
  /// Only for lists.
  void insert(std::size_t position, BytesView item);

 private:
  struct Slot : Element {
    bool removed{};
  };

  std::size_t bytes_of(const Element& element) const;
  std::optional<std::size_t> slot_of(BytesView name);
  std::uint32_t& bucket_of(BytesView name);
  void mark_removed(Slot& slot);
  void restore_order();
  void drop_index();

  ValueType type_;
  Workspace* work_;
  std::deque<Slot> slots_;
  std::size_t removed_{};
  std::size_t unsorted_{};  ///< slots at the end
  std::size_t bytes_{};
  bool changed_{};

  /// A hash table with linear probing: for each name, its newest slot plus 1. Built after a few linear searches.
  std::vector<std::uint32_t> index_;
  std::uint32_t indexed_{};  ///< slots at the start
  std::size_t searches_{};
};

}  // namespace starling::redis
