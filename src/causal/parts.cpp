#include "causal/parts.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/ensure.hpp"
#include "causal/alias.hpp"
#include "causal/codec.hpp"
#include "causal/compressed.hpp"

namespace starling::causal {

namespace {

/// Upper bound on a sibling's encoding overhead.
constexpr std::size_t bytes_beside_value = 64;

/// Returns the end index of the siblings from `from` that fit in `bytes_max`, taking at least one.
std::size_t end_of_part(const std::vector<Sibling>& siblings, std::size_t from, std::size_t bytes_max) {
  std::size_t bytes = 0;
  std::size_t end = from;
  for (; end < siblings.size(); ++end) {
    bytes += value_size(siblings[end]) + siblings[end].replaces.bytes().size() + bytes_beside_value;
    if (bytes > bytes_max && end > from) break;
  }
  return end;
}

/// Returns the context without the siblings from `end` on and their actors' later dots, or any alias of these.
VersionVector context_before(const Object& object, std::size_t end) {
  if (end == object.siblings.size()) return object.context;
  // A join takes a sibling that is covered but absent for replaced. So a part must cover none that is still to come.
  auto left_out = object.siblings.begin() + static_cast<std::ptrdiff_t>(end);
  std::vector<Dot> entries;
  for (Dot entry : object.context.entries()) {
    while (left_out != object.siblings.end() && left_out->dot.actor < entry.actor) ++left_out;
    if (left_out != object.siblings.end() && left_out->dot.actor == entry.actor)
      entry.n = std::min(entry.n, left_out->dot.n - 1);
    if (entry.n != 0 && !is_alias(entry.actor)) entries.push_back(entry);
  }
  VersionVector context(std::move(entries));
  context.rebase(object.context.baseline());
  return context;
}

}  // namespace

Object first_part(Object object, std::size_t bytes_max) {
  const std::size_t end = end_of_part(object.siblings, 0, bytes_max);
  if (end == object.siblings.size()) return object;
  object.context = context_before(object, end);
  object.siblings.resize(end);
  return object;
}

bool can_follow(const Object& part, const Object& stored, const Seen& seen) {
  // The join keeps the stored sibling or drops a covered one, so a sibling without its value never enters a row.
  return std::ranges::all_of(part.siblings, [&](const Sibling& sibling) {
    return (sibling.flags & value_left_out) == 0 || stored.find(sibling.dot) != nullptr ||
           stored.context.covers(sibling.dot) || seen.base().covers(sibling.dot);
  });
}

Parts::Parts(Object object, std::size_t bytes_max, std::size_t taken)
    : object_(std::move(object)), bytes_max_(bytes_max) {
  leave_out_values(std::min(taken, object_.siblings.size()));
}

Object Parts::next() {
  const std::size_t end = end_of_part(object_.siblings, next_, bytes_max_);
  ensure(end > next_ || done(), "every part adds a sibling, however large");
  // The context covers the earlier siblings, so the part lists them again, or the join would drop them.
  const auto first = object_.siblings.begin();
  Object part{.siblings = {first, first + static_cast<std::ptrdiff_t>(end)}, .context = context_before(object_, end)};
  leave_out_values(end);
  return part;
}

/// Omits the values of the siblings before `end`.
void Parts::leave_out_values(std::size_t end) {
  for (; next_ < end; ++next_) {
    Sibling& sibling = object_.siblings[next_];
    if (sibling.tombstone) continue;
    sibling.flags |= value_left_out;
    sibling.value.clear();
  }
}

std::vector<Bytes> encode_in_parts(Object object) {
  constexpr std::size_t part_bytes = 8 * 1024 * 1024;
  std::vector<Bytes> encoded;
  for (Parts parts(std::move(object), part_bytes); encoded.empty() || !parts.done();)
    encoded.push_back(encode(parts.next()));
  return encoded;
}

Result<Object> join_parts(const std::vector<Bytes>& parts) {
  Object state;
  for (const Bytes& encoded : parts) {
    auto part = decode_filled_object(encoded);
    if (!part) return part;
    join_into(state, *std::move(part));
  }
  return state;
}

}  // namespace starling::causal
