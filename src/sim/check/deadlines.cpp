#include "sim/check/deadlines.hpp"

#include <algorithm>

namespace starling::sim {

namespace {

/// Returns whether a site may have acted on a deadline without waiting for `write`, and the read may reflect that.
bool may_be_outrun(const KeyHistory& key, OpId write, Instant deadline, const Op& read, Exemptions allowed) {
  if (key.linkage().may_be_undone(key.op(write), read.ended, allowed)) return true;
  // A site learns of a touch even if it can never receive it. Other writes must come by a link of its own.
  const auto waits = [&](Route route) {
    return key.op(write).kind == Op::Kind::touch ? key.linkage().is_awaited(route, deadline, read.ended)
                                                 : key.linkage().is_pulled(route, deadline, read.ended);
  };
  for (SiteIndex site = 0; site < key.sites(); ++site)
    if (site != key.op(write).site && !waits({key.op(write).site, site}) &&
        key.linkage().earliest_arrival({site, read.site}, deadline) <= read.ended &&
        !key.majority_knows(write, site, deadline, read.ended, allowed))
      return true;
  return false;
}

/// The deadlines that one value may have when it is read.
class Lifetime {
 public:
  Lifetime(const KeyHistory& key, OpId put, const Op& read, Exemptions allowed)
      : key_(key), put_(put), read_(read), clocks_(key.clocks(read.site)), allowed_(allowed), sources_{put} {
    for (const OpId id : key.touches()) {
      const Op& touch = key.op(id);
      if (key.may_arrive(id, read.site) > read.ended || key.lands_by(id, allowed) < key.may_arrive(put, touch.site))
        continue;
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
      const Instant deadline = source.began + *source.ttl - clocks_.early(source.began, read_.ended, allowed_);
      return read_.ended >= deadline && !is_superseded(id, deadline);
    });
  }

 private:
  /// Returns whether every node finds in this interval that the deadline of `id` has passed.
  bool is_past(OpId id, Instant from, Instant to) const {
    const Op& source = key_.op(id);
    if (!source.ttl) return false;
    const Instant set_by = key_.lands_by(id, allowed_);
    return is_past(source, set_by == unbounded ? last_attempt_landed_by(id) : set_by, from, to);
  }
  bool is_past(const Op& source, Instant set_by, Instant from, Instant to) const {
    return set_by != unbounded && from > set_by + *source.ttl + clocks_.late(source.began, set_by, allowed_) +
                                             clocks_.late(from, to, allowed_);
  }

  /// Each attempt of a put in doubt can land at any time, but only once. And once a majority has read one, the nodes
  /// recognise those that come minutes later. Returns by when the reads have ruled out further ones, or `unbounded`.
  Instant last_attempt_landed_by(OpId id) const {
    constexpr Duration unnoticed_delay_max = 2min;
    const Op& put = key_.op(id);
    if (!key_.touches().empty() || key_.may_repeat(id, allowed_)) return unbounded;
    std::size_t landed = 0;
    Instant landed_by = unbounded, recognised_from = unbounded;
    for (const OpId other : key_.reads()) {
      const Op& read = key_.op(other);
      if (read.reader != Op::Reader::client || !read.values.contains(id)) continue;
      if (read.strength != Op::Strength::one && !read.scanned)
        recognised_from = std::min(recognised_from, std::max(read.ended, put.ended) + unnoticed_delay_max);
      if (landed > 0 && !is_past(put, landed_by, read.began, read.ended)) continue;
      landed_by = read.ended;
      if (++landed == put.copies_max()) return std::min(landed_by, recognised_from);
    }
    return recognised_from;
  }

  /// Returns whether a touch that ended before `by` has certainly replaced the deadline that `source` gave.
  bool is_superseded(OpId source, Instant by) const {
    return std::ranges::any_of(sources_, [&](OpId id) {
      const Op& touch = key_.op(id);
      return touch.found && touch.ended < by && key_.has_read(id, source, allowed_) &&
             key_.has_read(id, put_, allowed_) && key_.is_shown_to(read_, id, allowed_) &&
             key_.majority_knows(id, read_.site, read_.began, read_.ended, allowed_) &&
             (by == unbounded || !may_be_outrun(key_, id, by, read_, allowed_));
    });
  }

  const KeyHistory& key_;
  OpId put_;
  const Op& read_;
  const Clocks& clocks_;
  Exemptions allowed_;
  std::vector<OpId> sources_;  ///< the put, and the touches that may have found it alive
};

bool may_have_deadline(const KeyHistory& key, OpId put) { return key.op(put).ttl || !key.touches().empty(); }

}  // namespace

bool has_expired(const KeyHistory& key, OpId put, const Op& read, Exemptions allowed) {
  return may_have_deadline(key, put) && Lifetime(key, put, read, allowed).is_over();
}

bool may_expire_without(const KeyHistory& key, OpId put, OpId other, const Op& read, Exemptions allowed) {
  if (key.sites() == 1 || !may_have_expired(key, put, read, allowed)) return false;
  // Expiry waits only for the writes before the deadline, which a touch may have moved to any time since the put.
  const Instant deadline = key.op(put).began + (key.touches().empty() ? key.op(put).ttl.value_or(0s) : 0s);
  return !key.majority_knows(other, key.op(other).site, deadline, read.ended, allowed) ||
         may_be_outrun(key, other, deadline, read, allowed);
}

bool may_have_expired(const KeyHistory& key, OpId put, const Op& read, Exemptions allowed) {
  return may_have_deadline(key, put) && Lifetime(key, put, read, allowed).may_be_over();
}

}  // namespace starling::sim
