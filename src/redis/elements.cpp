#include "redis/elements.hpp"

#include <algorithm>
#include <bit>

#include "base/byte_stream.hpp"
#include "base/ensure.hpp"
#include "base/hash.hpp"

namespace starling::redis {

bool Elements::load(BytesView stored) {
  ByteReader in(stored);
  do {
    Slot& slot = slots_.emplace_back();
    slot.name = in.sized_bytes();
    if (has_pairs(type_)) slot.value = in.sized_bytes();
  } while (!in.rest().empty());
  bytes_ = stored.size();
  work_->charge(3 * size());
  return in.finished();
}

void Elements::resume(Workspace& work) {
  work_ = &work;
  work_->charge(3 * size());
}

Bytes Elements::encode() {
  restore_order();
  ByteWriter out(bytes_);
  for (const Slot& slot : slots_) {
    out.sized_bytes(slot.name);
    if (has_pairs(type_)) out.sized_bytes(slot.value);
  }
  Bytes encoded = std::move(out).take();
  ensure(encoded.size() == bytes_, "a collection's size was miscounted");
  return encoded;
}

std::optional<BytesView> Elements::find(BytesView name) {
  const auto slot = slot_of(name);
  return slot ? std::optional(slots_[*slot].value) : std::nullopt;
}

std::optional<std::size_t> Elements::position_of(BytesView name) {
  restore_order();
  return slot_of(name);
}

bool Elements::put(BytesView name, BytesView value) {
  const auto old = slot_of(name);
  if (old && type_ == ValueType::set) return false;
  const Slot slot{{old ? slots_[*old].name : work_->keep(Bytes(name)), work_->keep(Bytes(value))}};
  changed_ = true;
  bytes_ += bytes_of(slot);
  if (old && type_ == ValueType::hash) {
    bytes_ -= bytes_of(std::exchange(slots_[*old], slot));
    return false;
  }
  if (old) mark_removed(slots_[*old]);
  slots_.push_back(slot);
  if (is_ordered(type_)) work_->charge(3 * std::bit_width(++unsorted_));  // its share of the sort
  return !old;
}

bool Elements::remove(BytesView name) {
  const auto slot = slot_of(name);
  if (slot) mark_removed(slots_[*slot]);
  return slot.has_value();
}

Element Elements::at(std::size_t position) {
  restore_order();
  ensure(position < size());
  work_->charge(1);
  work_->charge_bytes(slots_[position].name.size());
  return slots_[position];
}

void Elements::erase(Positions range) {
  restore_order();
  ensure(range.first <= range.last && range.last <= size());
  work_->charge(range.size() + std::min(range.first, size() - range.last) / 4);
  for (std::size_t slot = range.first; slot < range.last; ++slot) bytes_ -= bytes_of(slots_[slot]);
  slots_.erase(slots_.begin() + range.first, slots_.begin() + range.last);
  changed_ = true;
  drop_index();
}

void Elements::erase_each(std::span<const std::size_t> positions) {
  restore_order();
  for (const std::size_t position : positions) mark_removed(slots_.at(position));
}

void Elements::insert(std::size_t position, BytesView item) {
  restore_order();
  ensure(type_ == ValueType::list && position <= size());
  work_->charge(3 + std::min(position, size() - position) / 4);
  bytes_ += bytes_of(*slots_.insert(slots_.begin() + position, Slot{{work_->keep(Bytes(item))}}));
  changed_ = true;
}

std::size_t Elements::bytes_of(const Element& element) const {
  const auto with_length = [](BytesView item) { return item.size() + (std::bit_width(item.size() | 1) + 6) / 7; };
  return with_length(element.name) + (has_pairs(type_) ? with_length(element.value) : 0);
}

std::optional<std::size_t> Elements::slot_of(BytesView name) {
  constexpr std::size_t linear_searches_max = 8;
  if (++searches_ <= linear_searches_max) {
    work_->charge(slots_.size());
    work_->charge_bytes(std::min(bytes_, name.size() * size()));
    const auto found =
        std::ranges::find_if(slots_, [&](const Slot& slot) { return !slot.removed && slot.name == name; });
    return found == slots_.end() ? std::nullopt : std::optional<std::size_t>(found - slots_.begin());
  }
  if (index_.size() <= 2 * slots_.size()) {
    index_.assign(std::bit_ceil(4 * slots_.size() + 1), 0);
    indexed_ = 0;
  }
  // Probes are charged, so names that were chosen to collide cannot stall the node.
  for (; indexed_ < slots_.size() && !work_->exhausted(); ++indexed_) bucket_of(slots_[indexed_].name) = indexed_ + 1;
  const std::uint32_t found = work_->exhausted() ? 0 : bucket_of(name);
  if (found == 0 || slots_[found - 1].removed) return std::nullopt;
  return found - 1;
}

std::uint32_t& Elements::bucket_of(BytesView name) {
  for (std::uint64_t probe = hash64(name);; ++probe) {
    work_->charge(3);
    work_->charge_bytes(name.size());
    std::uint32_t& bucket = index_[probe & (index_.size() - 1)];
    if (bucket == 0 || slots_[bucket - 1].name == name) return bucket;
  }
}

void Elements::mark_removed(Slot& slot) {
  ensure(!std::exchange(slot.removed, true));
  ++removed_;
  bytes_ -= bytes_of(slot);
  changed_ = true;
}

void Elements::restore_order() {
  if (unsorted_ == 0 && removed_ == 0) return;
  work_->charge(slots_.size());
  if (unsorted_ > 0) {
    const ElementOrder order{type_};
    const auto tail = slots_.end() - std::exchange(unsorted_, 0);
    std::sort(tail, slots_.end(), order);
    const auto first = std::upper_bound(slots_.begin(), tail, *tail, order);
    work_->charge(2 * (tail - first));
    work_->charge_bytes(bytes_);
    std::inplace_merge(first, tail, slots_.end(), order);
  }
  if (std::exchange(removed_, 0) > 0) std::erase_if(slots_, [](const Slot& slot) { return slot.removed; });
  drop_index();
}

void Elements::drop_index() {
  index_.clear();
  searches_ = 0;
}

}  // namespace starling::redis
