#include "storage/log/index.hpp"

#include <algorithm>
#include <utility>

#include "base/prefetch.hpp"

namespace starling::storage::log {

namespace {
constexpr std::size_t slots_max = 64;
/// A leaf grows by so many slots. Doubling would leave a third of the memory unused.
constexpr std::size_t slots_step = 8;
constexpr std::size_t leaves_max = 512;

/// Compares like `<`, which the compiler does not inline.
bool comes_before(const SlotId& one, const SlotId& other) {
  return one.token == other.token ? one.ordinal < other.ordinal : one.token.value < other.token.value;
}

/// Estimates a position by interpolation. Tokens are hashes, so they are spread evenly.
std::size_t guess_place(Token token, Token lowest, Token highest, std::size_t count) {
  if (token <= lowest || count == 0) return 0;
  if (token >= highest) return count - 1;
  const auto above_lowest = [&](Token other) { return static_cast<double>(other.value - lowest.value); };
  return static_cast<std::size_t>(above_lowest(token) / above_lowest(highest) * static_cast<double>(count - 1));
}

template <class Child>
void prefetch_around(const std::vector<Child>& children, std::size_t guess) {
  constexpr std::size_t around = 4;  // covers the error of most estimates
  const std::size_t first = guess - std::min(guess, around);
  prefetch(children.data() + first, std::min(2 * around, children.size() - first) * sizeof(Child));
}
}  // namespace

Index::Index() : branches_(1) { branches_.front().children.resize(1); }

/// Returns the lower bound of `id`, by exponential search from `guess`.
template <class Child>
std::size_t Index::first_from(const std::vector<Child>& children, SlotId id, std::size_t guess) {
  if (children.empty()) return 0;
  const auto is_before = [&](std::size_t at) { return comes_before(id_of(children[at]), id); };
  std::size_t low = guess;  // the answer is one of low..high
  std::size_t high = guess;
  std::size_t stride = 4;
  if (is_before(guess)) {
    for (++low; low + stride < children.size() && is_before(low + stride); stride *= 2) low += stride + 1;
    high = std::min(children.size(), low + stride);
  } else {
    for (; high > stride && !is_before(high - stride - 1); stride *= 2) high -= stride + 1;
    low = high - std::min(high, stride);
  }
  while (high - low > 8) {
    const std::size_t middle = low + (high - low) / 2;
    (is_before(middle) ? low : high) = middle;
  }
  std::size_t first = low;
  for (std::size_t at = low; at < high; ++at) first += is_before(at) ? 1 : 0;  // no branch to mispredict
  return first;
}

template <class Child>
std::size_t Index::last_up_to(const std::vector<Child>& children, SlotId id, std::size_t guess) {
  const std::size_t from = first_from(children, id, guess);
  return from < children.size() && children[from].id == id ? from : from - 1;
}

/// Takes the upper bound from the next branch, to avoid touching a leaf.
Index::Position Index::guess_leaf(SlotId id) const {
  const std::size_t guess = guess_place(id.token, Token{}, branches_.back().id.token, branches_.size());
  const std::size_t branch = last_up_to(branches_, id, guess);
  const auto& [lowest, leaves] = branches_[branch];
  const SlotId highest = branch + 1 < branches_.size() ? branches_[branch + 1].id : leaves.back().id;
  return {static_cast<std::uint32_t>(branch),
          static_cast<std::uint16_t>(guess_place(id.token, lowest.token, highest.token, leaves.size()))};
}

/// Takes the upper bound from the next leaf, to avoid touching a slot.
Index::Position Index::guess_slot(Position guess, SlotId id) const {
  const auto& leaves = branches_[guess.branch].children;
  const std::size_t leaf = last_up_to(leaves, id, guess.leaf);
  const auto& [lowest, slots] = leaves[leaf];
  const SlotId highest = leaf + 1 < leaves.size() ? leaves[leaf + 1].id : slots.empty() ? lowest : id_of(slots.back());
  return {guess.branch, static_cast<std::uint16_t>(leaf),
          static_cast<std::uint16_t>(guess_place(id.token, lowest.token, highest.token, slots.size()))};
}

Index::Position Index::position_from(Position near, SlotId id) const {
  near.slot = static_cast<std::uint16_t>(first_from(leaf_at(near), id, near.slot));
  cached(id) = {id.token, near};
  return near;
}

Index::Position Index::position_of(SlotId id) const {
  const auto& [token, position] = cached(id);
  return token == id.token && holds(position, id) ? position : position_from(guess_slot(guess_leaf(id), id), id);
}

bool Index::holds(const Position& at, SlotId id) const {
  return at.leaf < branches_[at.branch].children.size() && at.slot < leaf_at(at).size() &&
         id_of(leaf_at(at)[at.slot]) == id;
}

Place Index::find(SlotId id) const {
  const Position at = position_of(id);
  return holds(at, id) ? leaf_at(at)[at.slot].place : Place{};
}

/// Prefetches in separate loops: TLB misses overlap only with no search between them.
void Index::search_all(std::size_t count, const auto& id_at, const auto& take) const {
  std::array<Position, 32> positions;
  for (std::size_t done = 0; done < count; done += positions.size()) {
    const std::size_t some = std::min(positions.size(), count - done);
    for (std::size_t i = 0; i < some; ++i) positions[i] = guess_leaf(id_at(done + i));
    for (std::size_t i = 0; i < some; ++i) prefetch_around(branches_[positions[i].branch].children, positions[i].leaf);
    for (std::size_t i = 0; i < some; ++i) positions[i] = guess_slot(positions[i], id_at(done + i));
    for (std::size_t i = 0; i < some; ++i) prefetch_around(leaf_at(positions[i]), positions[i].slot);
    for (std::size_t i = 0; i < some; ++i) {
      const SlotId id = id_at(done + i);
      const Position at = position_from(positions[i], id);
      take(done + i, holds(at, id) ? &leaf_at(at)[at.slot] : nullptr);
    }
  }
}

void Index::find_all(std::span<const SlotId> ids, std::span<Place> places) const {
  const auto id_at = [&](std::size_t i) { return ids[i]; };
  search_all(ids.size(), id_at, [&](std::size_t i, const Packed* slot) { places[i] = slot ? slot->place : Place{}; });
}

[[gnu::flatten]] void Index::find_unshared(std::span<Slot> slots) const {
  const auto id_at = [&](std::size_t i) { return SlotId{slots[i].id.token}; };
  search_all(slots.size(), id_at, [&](std::size_t i, const Packed* slot) {
    if (slot != nullptr && !has_ordinal(slot->token)) slots[i] = unpack(*slot);
  });
}

Index::Slot Index::exchange(const Slot& next) {
  const auto& [id, place, tag, payload] = next;
  const Position at = position_of(id);
  auto& leaves = branches_[at.branch].children;
  auto& slots = leaves[at.leaf].children;
  const auto slot = slots.begin() + static_cast<std::ptrdiff_t>(at.slot);
  const Slot before = slot != slots.end() && id_of(*slot) == id ? unpack(*slot) : Slot{};
  const Packed packed{id.token, id.ordinal == 0 ? tag : Packed::has_ordinal | id.ordinal, place, payload};
  if (id.ordinal != 0) {
    displaced_tags_.erase(id);
    if (place) displaced_tags_.emplace(id, tag);
  }
  if (before.place) {
    if (place)
      *slot = packed;
    else
      erase(at);
    return before;
  }
  if (!place) return {};
  ++size_;
  slots.reserve((slots.size() / slots_step + 1) * slots_step);
  slots.insert(slots.begin() + static_cast<std::ptrdiff_t>(at.slot), packed);
  if (slots.size() < slots_max) return {};
  split(leaves, at.leaf);
  if (leaves.size() == leaves_max) split(branches_, at.branch);
  return {};
}

void Index::erase(const Position& at) {
  auto& leaves = branches_[at.branch].children;
  auto& slots = leaves[at.leaf].children;
  slots.erase(slots.begin() + static_cast<std::ptrdiff_t>(at.slot));
  --size_;
  if (slots.capacity() >= slots.size() + 2 * slots_step) slots.shrink_to_fit();
  if (!slots.empty() || at.leaf == 0) return;
  leaves.erase(leaves.begin() + static_cast<std::ptrdiff_t>(at.leaf));
}

/// Splits a node in half, or the last node at its end, so that sorted inserts leave full nodes.
template <class Child>
void Index::split(std::vector<Node<Child>>& nodes, std::size_t at) {
  std::vector<Child>& lower = nodes[at].children;
  const bool is_last = at + 1 == nodes.size();
  const auto middle = lower.begin() + static_cast<std::ptrdiff_t>(is_last ? lower.size() - 1 : lower.size() / 2);
  Node<Child> upper;
  if (is_last) upper.children.reserve(lower.capacity());
  upper.children.assign(std::make_move_iterator(middle), std::make_move_iterator(lower.end()));
  upper.id = id_of(upper.children.front());
  lower.erase(middle, lower.end());
  if (!is_last) lower.shrink_to_fit();
  nodes.insert(nodes.begin() + static_cast<std::ptrdiff_t>(at) + 1, std::move(upper));
}

}  // namespace starling::storage::log
