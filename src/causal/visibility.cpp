#include "causal/visibility.hpp"

#include <algorithm>
#include <optional>
#include <tuple>

#include "base/byte_stream.hpp"
#include "base/planted.hpp"
#include "causal/retry.hpp"

namespace starling::causal {
namespace {

constexpr std::size_t target_bytes = 16;

void write_target(ByteWriter& out, Dot dot) {
  out.fixed64(dot.actor.value);
  out.fixed64(dot.n);
}

template <class Predicate>
bool any_target(const Sibling& touch, Predicate predicate) {
  ByteReader in(touch.value);
  for (std::size_t left = touch.value.size() / target_bytes; left > 0; --left)
    if (predicate(Dot{{in.fixed64()}, in.fixed64()})) return true;
  return false;
}

bool touches(const Sibling& sibling, Dot value) {
  return is_touch(sibling) &&
         (planted(Bug::touch_hits_other_values) || any_target(sibling, [&](Dot target) { return target == value; }));
}

std::uint64_t later_deadline(std::uint64_t a, std::uint64_t b) { return a == 0 || b == 0 ? 0 : std::max(a, b); }

/// Extends `touched` by the deadlines of the value's touch records.
void add_touches(const Object& object, const Sibling& value, std::optional<std::uint64_t>& touched) {
  for (const Sibling& sibling : object.siblings)
    if (touches(sibling, value.dot)) touched = later_deadline(touched.value_or(sibling.expires), sibling.expires);
}

/// Tombstones never compete: reaping one would uncover its losers.
bool competes(const Sibling& sibling, bool latest_bucket) {
  if (sibling.tombstone) return planted(Bug::delete_beats_overwrite);
  return (sibling.flags & overwrite_flag) != 0 || (latest_bucket && (sibling.flags & (keep_flag | touch_flag)) == 0);
}

bool is_later(const Sibling& a, const Sibling& b) { return std::tie(a.hlc, a.dot) > std::tie(b.hlc, b.dot); }

const Sibling* winner_of(const Object& object, bool latest_bucket) {
  // Dots break ties, so all replicas pick the same winner. Expired values compete too, or a loser would reappear.
  const Sibling* winner = nullptr;
  for (const Sibling& sibling : object.siblings)
    if (competes(sibling, latest_bucket) &&
        (winner == nullptr || is_later(sibling, *winner) != planted(Bug::earlier_overwrite_wins)))
      winner = &sibling;
  return winner;
}

/// Unlike std::erase_if, lets the predicate look at the unchanged object.
template <class Predicate>
void remove_siblings(Object& object, Predicate predicate) {
  std::vector<Dot> dots;
  for (const Sibling& sibling : object.siblings)
    if (predicate(sibling)) dots.push_back(sibling.dot);
  if (dots.empty()) return;
  std::erase_if(object.siblings, [&](const Sibling& sibling) { return std::ranges::binary_search(dots, sibling.dot); });
}

}  // namespace

std::uint64_t deadline_of(const Object& object, const Sibling& value) {
  std::optional<std::uint64_t> touched;
  add_touches(object, value, touched);
  std::uint64_t written = value.expires;
  if (!names_single_write(value.request)) return touched.value_or(written);
  // The attempts of a write share one deadline, because all are dropped once one is removed.
  for (const Sibling& other : object.siblings) {
    if (other.request != value.request || other.dot == value.dot || !is_value(other)) continue;
    add_touches(object, other, touched);
    const bool longest = written == 0 || other.expires == 0 || planted(Bug::late_deadline_counts);
    written = longest ? later_deadline(written, other.expires) : std::min(written, other.expires);
  }
  return touched.value_or(written);
}

bool has_expired(const Object& object, const Sibling& value, std::uint64_t now) {
  const std::uint64_t deadline = deadline_of(object, value);
  return deadline != 0 && deadline <= now;
}

bool has_lost(const Object& object, const Sibling& value, bool latest_bucket) {
  return competes(value, latest_bucket) && winner_of(object, latest_bucket) != &value;
}

std::vector<Visible> visible(const Object& object, std::uint64_t now, bool latest_bucket) {
  std::vector<Visible> shown;
  for (std::size_t index = 0; index < object.siblings.size(); ++index) {
    const Sibling& sibling = object.siblings[index];
    if (!is_value(sibling) || (has_lost(object, sibling, latest_bucket) && !planted(Bug::loser_shown))) continue;
    if (has_expired(object, sibling, now) && !planted(Bug::expired_shown)) continue;
    const std::uint64_t deadline = deadline_of(object, sibling);
    const auto duplicate = std::ranges::find_if(
        shown, [&](const Visible& earlier) { return are_duplicates(object.siblings[earlier.index], sibling); });
    if (duplicate == shown.end())
      shown.push_back({index, deadline});
    else
      duplicate->deadline = later_deadline(duplicate->deadline, deadline);
  }
  return shown;
}

std::uint64_t next_expiry(const Object& object) {
  std::uint64_t next = 0;
  for (const Sibling& sibling : object.siblings) {
    if (is_touch(sibling) && !any_target(sibling, [&](Dot target) { return object.find(target) != nullptr; })) return 1;
    const std::uint64_t deadline = is_value(sibling) ? deadline_of(object, sibling) : 0;
    if (deadline != 0 && (next == 0 || deadline < next)) next = deadline;
  }
  return next;
}

bool remove_expired(Object& filled, std::uint64_t now, bool latest_bucket) {
  const std::size_t before = filled.siblings.size();
  const Sibling* winner = winner_of(filled, latest_bucket);
  // Removal must not change what a reader sees, so the values that an expired winner hides go with it.
  const bool losers_go = winner != nullptr && has_expired(filled, *winner, now) && !planted(Bug::loser_uncovered);
  remove_siblings(filled, [&](const Sibling& sibling) {
    return is_value(sibling) && (has_expired(filled, sibling, now) || (losers_go && competes(sibling, latest_bucket)));
  });
  if (planted(Bug::expiry_covers_siblings) && filled.siblings.size() != before) filled.siblings.clear();
  remove_obsolete_touches(filled);
  return filled.siblings.size() != before;
}

Bytes touch_targets(const Object& object, std::uint64_t now) {
  // A touch must not revive a value that has expired and only awaits its removal.
  ByteWriter out(object.siblings.size() * target_bytes);
  for (const Sibling& sibling : object.siblings)
    if (is_value(sibling) && !has_expired(object, sibling, now)) write_target(out, sibling.dot);
  return std::move(out).take();
}

Bytes renamed_targets(const Sibling& touch, const std::map<Dot, Dot>& dots) {
  ByteWriter out(touch.value.size());
  any_target(touch, [&](Dot target) {
    if (const auto found = dots.find(target); found != dots.end()) write_target(out, found->second);
    return false;
  });
  return std::move(out).take();
}

bool limits_a_value(const Object& object, const Sibling& touch) {
  Object without = object;
  std::erase_if(without.siblings, [&](const Sibling& sibling) { return sibling.dot == touch.dot; });
  return std::ranges::any_of(without.siblings, [&](const Sibling& value) {
    if (!is_value(value)) return false;
    const std::uint64_t deadline = deadline_of(object, value);
    return later_deadline(deadline, deadline_of(without, value)) != deadline;
  });
}

bool alone_touches_a_value(const Object& object, const Sibling& touch) {
  return std::ranges::any_of(object.siblings, [&](const Sibling& value) {
    const auto is_rival = [&](const Sibling& one) { return one.request != touch.request && touches(one, value.dot); };
    return is_value(value) && touches(touch, value.dot) && std::ranges::none_of(object.siblings, is_rival);
  });
}

void remove_obsolete_touches(Object& filled, Dot newest) {
  const Sibling* written = filled.find(newest);
  const auto needs_old_touch = [&](Dot target) {
    if (filled.find(target) == nullptr) return !filled.context.covers(target);  // it follows in a later part
    return written == nullptr || !touches(*written, target);
  };
  remove_siblings(filled, [&](const Sibling& sibling) {
    return is_touch(sibling) && &sibling != written && !any_target(sibling, needs_old_touch);
  });
}

}  // namespace starling::causal
