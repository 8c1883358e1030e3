#include "gateway/redis/slots.hpp"

#include <algorithm>
#include <iterator>

#include "base/ensure.hpp"

namespace starling::gateway::redis {

bool Slot::is_next_on_key() const {
  const Slot* earlier = previous_on_key;
  while (earlier != nullptr && earlier->failure && earlier->ended()) earlier = earlier->previous_on_key;
  return earlier == nullptr || earlier->ended();
}

void Slots::link_back(bool is_last) {
  static_assert(size_max <= UINT8_MAX);
  ensure(size() <= size_max, "a full pipeline takes no command");
  Slot& slot = back();
  slot.after = is_last ? last_number_ : last_spread_;
  slot.number = ++last_number_;
  if (slot.transaction.parts().size() > 1) last_spread_ = slot.number;
  waiting_.push_back(&slot);
  if (open_write_ == end()) open_write_ = std::prev(end());
  if (slot.has_one_key() && count_near(slot.key())++ > 0) {
    const auto shares_key = [&](const Slot& other) { return other.has_one_key() && other.key() == slot.key(); };
    if (const auto found = std::find_if(std::next(slots_.rbegin()), slots_.rend(), shares_key);
        found != slots_.rend()) {
      slot.previous_on_key = &*found;
      found->next_on_key = &slot;
    }
  }
  if (slot.previous_on_key == nullptr) written_keys_ += slot.transaction.writes();
}

void Slots::pop() {
  Slot& slot = front();
  written_keys_ -= slot.transaction.writes();
  if (Slot* next = slot.next_on_key) {
    next->previous_on_key = nullptr;
    written_keys_ += next->transaction.writes();
  }
  if (slot.has_one_key()) --count_near(slot.key());
  if (!waiting_.empty() && waiting_.front() == &slot) waiting_.erase(waiting_.begin());
  if (open_write_ == begin()) ++open_write_;
  slots_.pop_front();
}

void Slots::retry(Slot& slot) {
  --slot.started;
  const auto place = std::ranges::lower_bound(waiting_, slot.number, {}, &Slot::number);
  if (place == waiting_.end() || *place != &slot) waiting_.insert(place, &slot);
}

bool Slots::may_start(const Slot& slot) {
  if (slot.after >= front().number) return false;
  if (!slot.transaction.may_release()) return true;
  // A slot that has ended never runs again if it writes, so the search only moves forward.
  open_write_ = std::find_if(open_write_, end(), [](const Slot& other) {
    return other.transaction.writes() && !other.transaction.may_release() && !other.ended();
  });
  return open_write_ == end() || open_write_->number > slot.number;
}

Slot* Slots::next_to_start(std::size_t& position) {
  while (position < waiting_.size()) {
    Slot* slot = waiting_[position];
    if (!slot->waits()) {
      waiting_.erase(waiting_.begin() + static_cast<std::ptrdiff_t>(position));
      continue;
    }
    if (!slot->has_one_key()) break;
    if (slot->is_next_on_key() && may_start(*slot)) return slot;
    ++position;
  }
  return nullptr;
}

}  // namespace starling::gateway::redis
