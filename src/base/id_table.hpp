#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "base/ensure.hpp"

namespace starling {

/// A hash multimap that reuses its nodes. An item never moves, and items are visited in the order of their arrival.
///
/// A SlotTable finds only by numbers that it has issued. The ids here are given: the token of a key, or a request id
/// that several roles share.
template <class Id, class T>
class IdTable {
 public:
  IdTable() = default;
  IdTable(const IdTable&) = delete;
  IdTable& operator=(const IdTable&) = delete;

  /// Adds an item, also if another has the same id.
  template <class... Arguments>
  T& emplace(Id id, Arguments&&... arguments) {
    if (2 * ++size_ > buckets_.size()) grow();
    Slot& slot = free_ != nullptr ? *std::exchange(free_, free_->next) : slots_.emplace_back();
    slot.id = id;
    slot.next = std::exchange(buckets_[bucket_of(id)], &slot);
    slot.newer = nullptr;
    slot.older = std::exchange(newest_, &slot);
    (slot.older != nullptr ? slot.older->newer : oldest_) = &slot;
    return slot.item.emplace(std::forward<Arguments>(arguments)...);
  }

  /// Both return null if there is no such item.
  T* find(Id id, const auto& matches) const {
    for (Slot* slot = buckets_[bucket_of(id)]; slot != nullptr; slot = slot->next)
      if (slot->id == id && matches(*slot->item)) return &*slot->item;
    return nullptr;
  }
  T* find(Id id) const {
    return find(id, [](const T&) { return true; });
  }
  T& at(Id id) const {
    T* item = find(id);
    ensure(item != nullptr, "the table has an item with this id");
    return *item;
  }

  void erase(Id id, const T& item) {
    Slot** link = &buckets_[bucket_of(id)];
    while (*link != nullptr && &*(*link)->item != &item) link = &(*link)->next;
    ensure(*link != nullptr, "an item is erased once, and under its own id");
    Slot& slot = *std::exchange(*link, (*link)->next);
    (slot.older != nullptr ? slot.older->newer : oldest_) = slot.newer;
    (slot.newer != nullptr ? slot.newer->older : newest_) = slot.older;
    slot.item.reset();
    slot.next = std::exchange(free_, &slot);
    --size_;
  }
  void erase(Id id) { erase(id, at(id)); }

  /// Calls `visit` with each item. It may erase that item, and must not otherwise change the table.
  void for_each(const auto& visit) {
    for (Slot* slot = oldest_; slot != nullptr;) visit(*std::exchange(slot, slot->newer)->item);
  }

  /// Returns null if the table is empty.
  const T* oldest() const { return oldest_ != nullptr ? &*oldest_->item : nullptr; }
  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }

 private:
  struct Slot {
    Id id{};
    Slot* next{};  ///< in its bucket, or among the free slots
    Slot* older{};
    Slot* newer{};
    std::optional<T> item;
  };

  /// Fibonacci hashing, which spreads consecutive ids and the tokens of one collection alike.
  std::size_t bucket_of(Id id) const { return id.value * 0x9e3779b97f4a7c15 >> (64 - bucket_bits_); }

  void grow() {
    buckets_.assign(std::size_t{1} << ++bucket_bits_, nullptr);
    for (Slot* slot = oldest_; slot != nullptr; slot = slot->newer)
      slot->next = std::exchange(buckets_[bucket_of(slot->id)], slot);
  }

  std::deque<Slot> slots_;
  unsigned bucket_bits_{1};
  std::vector<Slot*> buckets_{nullptr, nullptr};
  Slot* free_{};
  Slot* oldest_{};
  Slot* newest_{};
  std::size_t size_{};
};

}  // namespace starling
