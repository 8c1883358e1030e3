#include "sim/check/deadlines.hpp"

#include <algorithm>

namespace starling::sim {

namespace {

/// The deadlines that one value may have when it is read.
class Lifetime {
 public:
  Lifetime(const KeyHistory& key, OpId put, const Op& read, Exemptions allowed)
      : key_(key), put_(put), read_(read), allowed_(allowed), sources_{put} {
    for (const OpId id : key.touches()) {
      const Op& touch = key.op(id);
      if (touch.began > read.ended || key.lands_by(id, allowed) < key.op(put).began) continue;
      if (read.kind == Op::Kind::touch && touch.began == read.began && touch.client == read.client) continue;  // itself
      if (touch.outcome == Outcome::done && !touch.found && !touch.may_be_twice()) continue;
      const auto has_passed = [&](OpId source) { return is_past(source, touch.began, key.lands_by(id, allowed)); };
      if (!std::ranges::all_of(sources_, has_passed)) sources_.push_back(id);
    }
  }

  bool is_over() const {
    return std::ranges::all_of(sources_, [&](OpId source) {
      return is_past(source, read_.began, read_.ended) || is_superseded(source, unbounded);
    });
  }

  bool may_be_over() const {
    return std::ranges::any_of(sources_, [&](OpId id) {
      const Op& source = key_.op(id);
      if (!source.ttl) return false;
      const Instant deadline = source.began + *source.ttl - key_.clocks().early(source.began, read_.ended, allowed_);
      return read_.ended >= deadline && !is_superseded(id, deadline);
    });
  }

 private:
  /// Returns whether every node finds in this interval that the deadline of `id` has passed.
  bool is_past(OpId id, Instant from, Instant to) const {
    const Op& source = key_.op(id);
    const Instant set_by = key_.lands_by(id, allowed_);
    return source.ttl && set_by != unbounded &&
           from > set_by + *source.ttl + key_.clocks().late(source.began, set_by, allowed_) +
                      key_.clocks().late(from, to, allowed_);
  }

  /// Returns whether a touch that ended before `by` has certainly replaced the deadline that `source` gave.
  bool is_superseded(OpId source, Instant by) const {
    return std::ranges::any_of(sources_, [&](OpId id) {
      const Op& touch = key_.op(id);
      return touch.found && touch.ended < by && key_.has_read(id, source, allowed_) &&
             key_.has_read(id, put_, allowed_) && key_.promises().is_shown_to(read_, touch, allowed_) &&
             key_.majority_knows(id, read_.began, read_.ended, allowed_);
    });
  }

  const KeyHistory& key_;
  OpId put_;
  const Op& read_;
  Exemptions allowed_;
  std::vector<OpId> sources_;  ///< the put, and the touches that may have found it alive
};

bool may_have_deadline(const KeyHistory& key, OpId put) { return key.op(put).ttl || !key.touches().empty(); }

}  // namespace

bool has_expired(const KeyHistory& key, OpId put, const Op& read, Exemptions allowed) {
  return may_have_deadline(key, put) && Lifetime(key, put, read, allowed).is_over();
}

bool may_have_expired(const KeyHistory& key, OpId put, const Op& read, Exemptions allowed) {
  return may_have_deadline(key, put) && Lifetime(key, put, read, allowed).may_be_over();
}

}  // namespace starling::sim
