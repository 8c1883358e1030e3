#include "causal/lost_row.hpp"

#include <algorithm>
#include <tuple>

namespace starling::causal {

namespace {

bool replaces_all(const Object& newer, const Object& older) {
  return std::ranges::all_of(older.siblings, [&](const Sibling& sibling) {
    return newer.context.covers(sibling.dot) && newer.find(sibling.dot) == nullptr;
  });
}

}  // namespace

bool join_is_empty(const Object& x, const Object& y) { return replaces_all(x, y) && replaces_all(y, x); }

JoinCheck check_for_lost_row(const Object& ours, const Object& theirs) {
  // A value beside a tombstone may be a duplicate of the deleted write, which another replica has dropped.
  const bool only_values = ours.live() && std::ranges::none_of(ours.siblings, &Sibling::tombstone);
  if (!only_values || !join_is_empty(ours, theirs)) return JoinCheck::sound;
  // A delete has a dot. If we know every dot that they know and still hold the values, there was no such delete.
  return ours.context.covers(theirs.context) ? JoinCheck::row_lost : JoinCheck::undecided;
}

bool has_later_write(const Object& x, const Object& y) {
  if (x.siblings.empty() || y.siblings.empty()) return !x.siblings.empty();
  const Sibling& a = *std::ranges::max_element(x.siblings, {}, &Sibling::hlc);
  const Sibling& b = *std::ranges::max_element(y.siblings, {}, &Sibling::hlc);
  return a.dot.actor == b.dot.actor ? a.dot > b.dot : std::tie(a.hlc, a.dot) > std::tie(b.hlc, b.dot);
}

}  // namespace starling::causal
