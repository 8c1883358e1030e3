#pragma once

#include <array>
#include <cstdint>
#include <list>
#include <optional>
#include <utility>
#include <vector>

#include "gateway/redis/transaction.hpp"

namespace starling::gateway::redis {

/// A transaction in a pipeline.
struct Slot {
  template <class... Arguments>
  explicit Slot(std::in_place_t, Arguments&&... arguments) : transaction(std::forward<Arguments>(arguments)...) {}

  bool has_one_key() const { return transaction.parts().size() == 1; }
  const ring::Key& key() const { return transaction.parts().front().key; }
  bool waits() const { return !failure && started < transaction.parts().size(); }
  bool ended() const { return running == 0 && !waits(); }
  /// Returns whether all earlier slots on its key have ended.
  bool is_next_on_key() const;

  Transaction transaction;
  std::uint64_t number{};  ///< counts the connection's slots from 1
  std::uint64_t after{};   ///< with `per_key`, it waits until the slot of this number has left
  Slot* previous_on_key{};
  Slot* next_on_key{};
  std::size_t started{};          ///< parts
  std::size_t running{};          ///< parts
  std::size_t possible_writes{};  ///< parts that are running, applied or in doubt
  std::optional<Error> failure;
  Bytes following;  ///< replies
  std::size_t reply_bytes{};
  bool prepared{};
  int passes{};                       ///< in which it was read
  std::uint64_t stamp{}, stamp_ms{};  ///< of the last
  bool unchanged{};                   ///< since the one before
  port::EarlierRead earlier;          ///< names the state that its replies come from
};

/// The slots of a pipeline in their order. Tracks their dependencies, so that a reply needs no walk over all of them.
class Slots {
 public:
  static constexpr std::size_t size_max = 128;

  Slots() = default;
  Slots(const Slots&) = delete;
  Slots& operator=(const Slots&) = delete;

  /// Adds a slot with the transaction that the arguments construct. `is_last`: nothing was sent behind it yet.
  template <class... Arguments>
  Slot& push(bool is_last, Arguments&&... arguments) {
    slots_.emplace_back(std::in_place, std::forward<Arguments>(arguments)...);
    link_back(is_last);
    return slots_.back();
  }
  void pop();
  /// Has the part that a slot has started last wait again.
  void retry(Slot& slot);

  /// Returns whether `per_key` lets a slot start, as far as other keys are concerned.
  bool may_start(const Slot& slot);
  /// Returns the first waiting slot that `per_key` lets start, or null. `position` is 0 at first, and lets a further
  /// call continue the search, provided that slots have only been started in between.
  Slot* next_to_start(std::size_t& position);
  /// Returns the number of keys whose first slot writes.
  std::size_t written_keys() const { return written_keys_; }

  bool empty() const { return slots_.empty(); }
  std::size_t size() const { return slots_.size(); }
  Slot& front() { return slots_.front(); }
  Slot& back() { return slots_.back(); }
  auto begin() { return slots_.begin(); }
  auto end() { return slots_.end(); }

 private:
  void link_back(bool is_last);
  std::uint8_t& count_near(const ring::Key& key) { return by_token_[key.token.value % by_token_.size()]; }

  std::list<Slot> slots_;
  std::vector<Slot*> waiting_;  ///< in order: all that wait, and some that no longer do
  /// Each write before this slot has ended, unless it may release a lock.
  std::list<Slot>::iterator open_write_ = slots_.end();
  std::array<std::uint8_t, 4 * size_max> by_token_{};  ///< counts the slots with one key, to spare most searches
  std::uint64_t last_number_{};
  std::uint64_t last_spread_{};  ///< the number of the last slot with several keys
  std::size_t written_keys_{};
};

}  // namespace starling::gateway::redis
