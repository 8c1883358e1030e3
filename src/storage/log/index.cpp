#include "storage/log/index.hpp"

#include <algorithm>
#include <utility>

#include "base/prefetch.hpp"

namespace starling::storage::log {

namespace {
constexpr std::size_t slots_max = 128;
constexpr std::size_t leaves_max = 512;

/// As `<` has it, which the compiler would call, and not put in place: a search is nothing but this.
bool comes_before(const SlotId& one, const SlotId& other) {
  return one.token == other.token ? one.ordinal < other.ordinal : one.token.value < other.token.value;
}

/// Tokens are hashes: a token is where it would be among `count` that are spread evenly, or a few places away.
std::size_t guess_place(Token token, Token lowest, Token highest, std::size_t count) {
  if (token <= lowest || count == 0) return 0;
  if (token >= highest) return count - 1;
  const auto above_lowest = [&](Token other) { return static_cast<double>(other.value - lowest.value); };
  return static_cast<std::size_t>(above_lowest(token) / above_lowest(highest) * static_cast<double>(count - 1));
}

template <class Child>
void prefetch_around(const std::vector<Child>& children, std::size_t guess) {
  constexpr std::size_t around = 6;  // places, by which most guesses are off at most
  const std::size_t first = guess - std::min(guess, around);
  prefetch(children.data() + first, std::min(2 * around, children.size() - first) * sizeof(Child));
}
}  // namespace

Index::Index() : branches_(1) { branches_.front().children.resize(1); }

/// Where the guess is far off, the strides grow.
template <class Child>
std::size_t Index::first_from(const std::vector<Child>& children, SlotId id, std::size_t guess) {
  if (children.empty()) return 0;
  const auto is_before = [&](std::size_t at) { return comes_before(children[at].id, id); };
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

/// The next branch tells where this one ends, so that none of its leaves is read yet.
Index::Spot Index::guess_leaf(SlotId id) const {
  const std::size_t guess = guess_place(id.token, Token{}, branches_.back().id.token, branches_.size());
  const std::size_t branch = last_up_to(branches_, id, guess);
  const auto& [lowest, leaves] = branches_[branch];
  const SlotId highest = branch + 1 < branches_.size() ? branches_[branch + 1].id : leaves.back().id;
  return {static_cast<std::uint32_t>(branch),
          static_cast<std::uint16_t>(guess_place(id.token, lowest.token, highest.token, leaves.size()))};
}

/// The next leaf tells where this one ends, so that none of its slots is read yet.
Index::Spot Index::guess_slot(Spot guess, SlotId id) const {
  const auto& leaves = branches_[guess.branch].children;
  const std::size_t leaf = last_up_to(leaves, id, guess.leaf);
  const auto& [lowest, slots] = leaves[leaf];
  const SlotId highest = leaf + 1 < leaves.size() ? leaves[leaf + 1].id : slots.empty() ? lowest : slots.back().id;
  return {guess.branch, static_cast<std::uint16_t>(leaf),
          static_cast<std::uint16_t>(guess_place(id.token, lowest.token, highest.token, slots.size()))};
}

Index::Spot Index::spot_from(Spot near, SlotId id) const {
  near.slot = static_cast<std::uint16_t>(first_from(leaf_at(near), id, near.slot));
  remembered(id) = {id.token, near};
  return near;
}

Index::Spot Index::spot_of(SlotId id) const {
  const auto& [token, spot] = remembered(id);
  return token == id.token && holds(spot, id) ? spot : spot_from(guess_slot(guess_leaf(id), id), id);
}

bool Index::holds(const Spot& at, SlotId id) const {
  return at.leaf < branches_[at.branch].children.size() && at.slot < leaf_at(at).size() &&
         leaf_at(at)[at.slot].id == id;
}

Place Index::find(SlotId id) const {
  const Spot at = spot_of(id);
  return holds(at, id) ? leaf_at(at)[at.slot].place : Place{};
}

/// Prefetches have loops of their own: their misses of the TLB overlap only where no search stands between them.
void Index::find_all(std::span<const SlotId> ids, std::span<Place> places) const {
  std::array<Spot, 32> spots;
  for (std::size_t done = 0; done < ids.size(); done += spots.size()) {
    const auto some = ids.subspan(done, std::min(spots.size(), ids.size() - done));
    for (std::size_t i = 0; i < some.size(); ++i) spots[i] = guess_leaf(some[i]);
    for (std::size_t i = 0; i < some.size(); ++i) prefetch_around(branches_[spots[i].branch].children, spots[i].leaf);
    for (std::size_t i = 0; i < some.size(); ++i) spots[i] = guess_slot(spots[i], some[i]);
    for (std::size_t i = 0; i < some.size(); ++i) prefetch_around(leaf_at(spots[i]), spots[i].slot);
    for (std::size_t i = 0; i < some.size(); ++i) {
      const Spot at = spot_from(spots[i], some[i]);
      places[done + i] = holds(at, some[i]) ? leaf_at(at)[at.slot].place : Place{};
    }
  }
}

Place Index::set(SlotId id, Place place) {
  const Spot at = spot_of(id);
  auto& leaves = branches_[at.branch].children;
  auto& slots = leaves[at.leaf].children;
  const auto slot = slots.begin() + static_cast<std::ptrdiff_t>(at.slot);
  if (slot != slots.end() && slot->id == id) {
    const Place before = slot->place;
    if (place)
      slot->place = place;
    else
      erase(at);
    return before;
  }
  if (!place) return {};
  ++size_;
  slots.insert(slot, {id, place});
  if (slots.size() < slots_max) return {};
  split(leaves, at.leaf);
  if (leaves.size() == leaves_max) split(branches_, at.branch);
  return {};
}

void Index::erase(const Spot& at) {
  auto& leaves = branches_[at.branch].children;
  auto& slots = leaves[at.leaf].children;
  slots.erase(slots.begin() + static_cast<std::ptrdiff_t>(at.slot));
  --size_;
  if (!slots.empty() || at.leaf == 0) return;
  leaves.erase(leaves.begin() + static_cast<std::ptrdiff_t>(at.leaf));
}

/// Where keys come in their order the nodes stay full.
template <class Child>
void Index::split(std::vector<Node<Child>>& nodes, std::size_t at) {
  std::vector<Child>& lower = nodes[at].children;
  const bool is_last = at + 1 == nodes.size();
  const auto middle = lower.begin() + static_cast<std::ptrdiff_t>(is_last ? lower.size() - 1 : lower.size() / 2);
  Node<Child> upper;
  upper.children.reserve(lower.capacity());
  upper.children.assign(std::make_move_iterator(middle), std::make_move_iterator(lower.end()));
  upper.id = upper.children.front().id;
  lower.erase(middle, lower.end());
  nodes.insert(nodes.begin() + static_cast<std::ptrdiff_t>(at) + 1, std::move(upper));
}

}  // namespace starling::storage::log
