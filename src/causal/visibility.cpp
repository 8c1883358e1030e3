#include "causal/visibility.hpp"

#include <algorithm>
#include <optional>
#include <tuple>

#include "base/byte_stream.hpp"
#include "base/planted.hpp"
#include "causal/attempts.hpp"
#include "causal/retry.hpp"
#include "causal/retry_record.hpp"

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

std::uint64_t later_deadline(std::uint64_t a, std::uint64_t b) { return a == 0 || b == 0 ? 0 : std::max(a, b); }

/// The latest deadline of a value's touch records. Superseded ones count only if there is no other.
struct Touches {
  std::optional<std::uint64_t> current, superseded;

  void add_those_of(const Object& object, const Sibling& value) {
    for (const Sibling& sibling : object.siblings) {
      if (!touches(sibling, value.dot)) continue;
      auto& deadline = is_superseded(object, sibling) ? superseded : current;
      deadline = later_deadline(deadline.value_or(sibling.expires), sibling.expires);
    }
  }
  std::uint64_t deadline_or(std::uint64_t written) const { return current.value_or(superseded.value_or(written)); }
};

bool is_later(const Sibling& a, const Sibling& b) { return std::tie(a.hlc, a.dot) > std::tie(b.hlc, b.dot); }

/// Decides which values of an object have lost: to a later overwrite, or as attempts of a replaced write.
class Contest {
 public:
  Contest(const Object& object, bool latest_bucket) : hidden_(hidden_attempts(object)), latest_bucket_(latest_bucket) {
    // Dots break ties, so all replicas pick the same winner. Expired values compete too, or a loser would reappear.
    for (const Sibling& sibling : object.siblings)
      if (competes(sibling, latest_bucket) && !is_hidden(sibling) &&
          (winner_ == nullptr || is_later(sibling, *winner_) != planted(Bug::earlier_overwrite_wins)))
        winner_ = &sibling;
  }

  const Sibling* winner() const { return winner_; }
  bool has_lost(const Sibling& value) const {
    return is_hidden(value) || (competes(value, latest_bucket_) && winner_ != &value);
  }

 private:
  bool is_hidden(const Sibling& value) const { return std::ranges::binary_search(hidden_, value.dot); }

  std::vector<Dot> hidden_;
  bool latest_bucket_;
  const Sibling* winner_{};
};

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

bool touches(const Sibling& sibling, Dot value) {
  return is_touch(sibling) &&
         (planted(Bug::touch_hits_other_values) || any_target(sibling, [&](Dot target) { return target == value; }));
}

/// Tombstones never compete: reaping one would uncover its losers.
bool competes(const Sibling& sibling, bool latest_bucket) {
  if (sibling.tombstone) return planted(Bug::delete_beats_overwrite);
  return (sibling.flags & overwrite_flag) != 0 || (latest_bucket && (sibling.flags & (keep_flag | touch_flag)) == 0);
}

std::uint64_t deadline_of(const Object& object, const Sibling& value) {
  Touches touched;
  touched.add_those_of(object, value);
  std::uint64_t written = value.expires;
  if (!names_single_write(value.request)) return touched.deadline_or(written);
  // The attempts of a write share one deadline, because all are dropped once one is removed.
  for (const Sibling& other : object.siblings) {
    if (other.request != value.request || other.dot == value.dot || !is_value(other)) continue;
    touched.add_those_of(object, other);
    const bool longest = written == 0 || other.expires == 0 || planted(Bug::late_deadline_counts);
    written = longest ? later_deadline(written, other.expires) : std::min(written, other.expires);
  }
  return touched.deadline_or(written);
}

bool has_expired(const Object& object, const Sibling& value, std::uint64_t now) {
  const std::uint64_t deadline = deadline_of(object, value);
  return deadline != 0 && deadline <= now;
}

bool has_lost(const Object& object, const Sibling& value, bool latest_bucket) {
  return Contest(object, latest_bucket).has_lost(value);
}

std::vector<Visible> visible(const Object& object, std::uint64_t now, bool latest_bucket) {
  std::vector<Visible> shown;
  const Contest contest(object, latest_bucket);
  for (std::size_t index = 0; index < object.siblings.size(); ++index) {
    const Sibling& sibling = object.siblings[index];
    if (!is_value(sibling) || (contest.has_lost(sibling) && !planted(Bug::loser_shown))) continue;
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

bool shows_expiry(const Object& object) {
  bool has_expired = false;
  for (const Sibling& sibling : object.siblings) {
    if (is_value(sibling) || (sibling.tombstone && sibling.request == 0 && (sibling.flags & expiry_flag) != 0))
      has_expired = true;
    else if (sibling.tombstone && !is_retry_record(sibling) && !is_touch(sibling))
      return false;
  }
  return has_expired;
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
  return remove_expired(
      filled, [now](const Sibling&) { return now; }, latest_bucket);
}

bool remove_expired(Object& filled, const std::function<std::uint64_t(const Sibling&)>& now, bool latest_bucket) {
  const std::size_t before = filled.siblings.size();
  const Sibling* winner = Contest(filled, latest_bucket).winner();
  const auto are_attempts = [](const Sibling& x, const Sibling& y) {
    return x.dot == y.dot || (names_single_write(x.request) && x.request == y.request);
  };
  const auto is_due = [&](const Sibling& value) {
    const bool wins = winner != nullptr && are_attempts(value, *winner);
    return std::ranges::all_of(filled.siblings, [&](const Sibling& other) {
      const bool is_tied = is_value(other) && (are_attempts(value, other) || (wins && competes(other, latest_bucket)));
      return !is_tied || has_expired(filled, value, now(other));
    });
  };
  // Removal must not change what a reader sees, so the values that an expired winner hides go with it.
  const bool losers_go = winner != nullptr && is_value(*winner) && is_due(*winner) && !planted(Bug::loser_uncovered);
  remove_siblings(filled, [&](const Sibling& sibling) {
    return is_value(sibling) && (is_due(sibling) || (losers_go && competes(sibling, latest_bucket)));
  });
  if (planted(Bug::expiry_covers_siblings) && filled.siblings.size() != before) filled.siblings.clear();
  remove_obsolete_touches(filled);
  return filled.siblings.size() != before;
}

bool is_overwritten(const Object& object, const Sibling& value) {
  const Contest contest(object, false);
  const Sibling* winner = contest.winner();
  // A replica that sees one attempt go takes the whole write for replaced.
  const bool is_attempt_of_winner =
      winner != nullptr && names_single_write(value.request) && value.request == winner->request;
  return is_value(value) && contest.has_lost(value) && !is_attempt_of_winner;
}

bool remove_overwritten(Object& filled) {
  const std::size_t before = filled.siblings.size();
  remove_siblings(filled, [&](const Sibling& sibling) { return is_overwritten(filled, sibling); });
  if (filled.siblings.size() == before) return false;
  remove_obsolete_touches(filled);
  return true;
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
