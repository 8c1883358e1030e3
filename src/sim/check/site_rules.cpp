#include "sim/check/site_rules.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sim/check/deadlines.hpp"
#include "sim/check/linearizability.hpp"

namespace starling::sim {

namespace {

/// Returns whether the overwrite `later` must hide the overwrite `shown` from the read.
bool must_win(const KeyHistory& key, OpId later, OpId shown, const Op& read, Exemptions allowed) {
  const Op& winner = key.op(later);
  // A hybrid clock passes an error on to later writes, so every clock fault so far counts.
  const Duration error = 2 * key.clocks(read.site).late({}, winner.ended, allowed);
  if (winner.began <= key.lands_by(shown, allowed) + error || !key.is_shown_to(read, later, allowed)) return false;
  if (key.op(shown).may_be_twice() && allowed.has(Exemption::late_attempt)) return false;
  const auto may_remove_winner = [&](OpId id) {
    return id != later && key.op(id).began <= read.ended && key.lands_by(id, allowed) >= winner.began;
  };
  return std::ranges::none_of(key.writes(), may_remove_winner) && !may_expire_without(key, later, shown, read, allowed);
}

class HomeCheck {
 public:
  HomeCheck(const AtomicHistory& history, const std::vector<Promotion>& promotions, const Linkage& linkage,
            const AtomicTolerance& tolerance, Verdict& verdict)
      : history_(history), promotions_(promotions), linkage_(linkage), tolerance_(tolerance), verdict_(verdict) {
    for (const Promotion& one : promotions)
      if (one.forced) first_forced_ = std::min(first_forced_, one.began);
    for (const Linkage::Rollback& one : linkage.rollbacks)
      if (may_have_been_home(one.site, one.until)) first_forced_ = std::min(first_forced_, one.until);
  }

  void check_order() {
    AtomicHistory together = history_;
    for (AtomicOp& op : together) {
      if (op.ended() >= first_forced_) {
        op.attempts.back().outcome = op.began() < first_forced_ ? Outcome::in_doubt : Outcome::refused;
      } else if (op.kind == AtomicOp::Kind::get) {
        const Instant since = fresh_since(op, Exemptions::all());
        if (since != fresh_since(op, Exemptions::none())) verdict_.coverage.excuse("homes", Exemption::site_rollback);
        op.listed = since < op.began();  // a copy is made from the feed, which lists
        op.attempts.front().began = since;
      }
    }
    Verdict order;
    check_linearizable(together, tolerance_, order);
    for (Violation& one : order.take()) verdict_.report("homes", one.key, std::move(one.what), std::move(one.ops));
    for (const auto& [rule, count] : order.coverage.rules) verdict_.coverage.add({{{"homes", count}}});
  }

  void check_versions(OpId id) {
    const AtomicOp& op = history_[id];
    const bool is_read = op.kind == AtomicOp::Kind::get;
    if (op.answer.version.value_or(0) == 0) return;
    if (is_read ? op.ended() >= first_forced_ : op.ended() < first_forced_ || !op.answer.applied) return;
    const Verdict::Case one{is_read ? "copies" : "fencing", id};
    verdict_.judge(op.key, {one}, [&](Exemptions allowed) {
      Verdict::Breaches breaches;
      if (op.ended() > tolerance_.judged_until(op.key, allowed)) return breaches;
      for (OpId other = 0; other < history_.size(); ++other) {
        const AtomicOp& earlier = history_[other];
        if (earlier.key != op.key || earlier.ended() >= op.began()) continue;
        if (is_read ? goes_back(op, earlier, allowed) : reuses_version(op, earlier, allowed))
          breaches.push_back({one, fmt::format("#{} has too low a version after #{}", id, other), {id, other}});
      }
      return breaches;
    });
  }

 private:
  bool may_have_been_home(SiteIndex site, Instant by) const {
    return site == 0 ||
           std::ranges::any_of(promotions_, [&](const Promotion& one) { return one.site == site && one.began <= by; });
  }

  /// Returns the time before which all writes are known at the site of the read.
  Instant fresh_since(const AtomicOp& read, Exemptions allowed) const {
    Instant since = std::min(fresh_since(read, 0, allowed), fresh_from_promotions(read, {}, allowed));
    // A new home has all writes of the former homes.
    for (const Promotion& one : promotions_)
      if (one.moved_by < read.began())
        if (const Instant later = fresh_from_promotions(read, one.began, allowed); later >= one.moved_by)
          since = std::max(since, later);
    return since;
  }

  /// Returns that time for the writes of the sites that may have become the home after `from`.
  Instant fresh_from_promotions(const AtomicOp& read, Instant from, Exemptions allowed) const {
    Instant since = unbounded;
    for (const Promotion& one : promotions_)
      if (one.moved_by >= from && one.began <= read.ended())
        since = std::min(since, fresh_since(read, one.site, allowed));
    return since;
  }

  Instant fresh_since(const AtomicOp& read, SiteIndex home, Exemptions allowed) const {
    if (home == read.site) return read.began();
    Instant since;
    for (const Linkage::Period& wait : linkage_.waits)
      if (wait.route == Route{home, read.site} && wait.until < read.began() &&
          !is_undone(wait.since, wait.until, read, allowed))
        since = std::max(since, wait.since);
    return since;
  }

  /// Returns whether the site of the read may have forgotten what it learned in this interval.
  bool is_undone(Instant since, Instant until, const AtomicOp& read, Exemptions allowed) const {
    return linkage_.may_be_undone({.began = since, .ended = until, .site = read.site}, read.ended(), allowed);
  }

  bool goes_back(const AtomicOp& read, const AtomicOp& earlier, Exemptions allowed) const {
    return earlier.site == read.site && earlier.answer.version > read.answer.version &&
           !is_undone(earlier.began(), earlier.ended(), read, allowed);
  }

  bool reuses_version(const AtomicOp& write, const AtomicOp& earlier, Exemptions allowed) const {
    if (is_undone(earlier.began(), earlier.ended(), write, allowed)) return false;
    return earlier.answer.applied && earlier.ended() < first_forced_ &&
           earlier.answer.version >= write.answer.version && tolerance_.clocks.late({}, write.ended(), allowed) < 30min;
  }

  const AtomicHistory& history_;
  const std::vector<Promotion>& promotions_;
  const Linkage& linkage_;
  const AtomicTolerance& tolerance_;
  Verdict& verdict_;
  Instant first_forced_ = unbounded;
};

}  // namespace

void check_later_wins(const KeyHistory& key, Verdict& verdict) {
  if (key.sites() == 1) return;
  for (const OpId id : key.reads()) {
    const Op& read = key.op(id);
    const auto shown = std::ranges::find_if(read.values, [&](OpId put) { return key.op(put).replace; });
    if (read.reader != Op::Reader::client || shown == read.values.end()) continue;
    const Verdict::Case one{"later wins", id};
    verdict.judge(key.key(), {one}, [&](Exemptions allowed) {
      Verdict::Breaches breaches;
      for (const OpId later : key.replacing_all())
        if (key.op(later).replace && key.op(later).site != key.op(*shown).site &&
            must_win(key, later, *shown, read, allowed))
          breaches.push_back({one, fmt::format("get #{} returned {}, not the later {}", id, *shown, later), {id}});
      return breaches;
    });
  }
}

void check_homes(const AtomicHistory& history, const std::vector<Promotion>& promotions, const Linkage& linkage,
                 const AtomicTolerance& tolerance, Verdict& verdict) {
  HomeCheck rules(history, promotions, linkage, tolerance, verdict);
  rules.check_order();
  for (OpId id = 0; id < history.size(); ++id) rules.check_versions(id);
}

}  // namespace starling::sim
