#include "sim/check/expiry_rules.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace starling::sim {
namespace {

constexpr Instant unbounded{Duration::max() / 2};

/// Returns the time after which no attempt of the write can take effect.
Instant lands_by(const Op& write) {
  return write.outcome == Outcome::done && !write.may_be_twice() ? write.ended : unbounded;
}

Instant earliest_deadline(const Op& write) {
  return write.ttl ? write.began + *write.ttl - deadline_rounding : unbounded;
}
Instant latest_deadline(const Op& write) { return write.ttl ? lands_by(write) + *write.ttl : unbounded; }

class ExpiryCheck {
 public:
  ExpiryCheck(const History& history, const std::vector<OpId>& ids, const Promises& promises, const Ending& ending,
              Verdict& verdict)
      : ops_(history.ops), promises_(promises), ending_(ending), verdict_(verdict) {
    for (const OpId id : ids) {
      if (!ops_[id].is_write() || ops_[id].outcome == Outcome::refused) continue;
      (ops_[id].kind == Op::Kind::touch ? touches_ : writes_).push_back(id);
    }
  }

  void check_shown(OpId reader, const std::string& who) {
    const Op& read = ops_[reader];
    const auto report = [&](const char* rule, OpId put, const std::string& fault) {
      verdict_.report(rule, read.key, fmt::format("{} shows value {}, {}", who, put, fault), {reader, put});
    };
    std::size_t overwrites = 0;
    for (const OpId id : read.values) {
      const Op& put = ops_[id];
      if (put.replace && ++overwrites > 1) report("overwrite", id, "beside another overwrite");
      if (lands_by(put) == unbounded) continue;
      if (has_expired(put, read)) report("expiry", id, "after its deadline");
      for (const OpId other : writes_) {
        const Op& write = ops_[other];
        const bool replaces = write.covers.contains(id) || (write.replace && has_read(write, put));
        if (replaces && promises_.is_shown_to(read, write))
          report(write.replace ? "overwrite" : "no resurrection", id, fmt::format("which #{} has replaced", other));
      }
    }
  }

  void check_complete(const Op& read, const std::string& who, std::optional<OpId> reader = {}) {
    const auto is_unwritten = [&](OpId id) { return ops_[id].outcome == Outcome::refused; };
    if (!read.phantoms.empty() || read.repeats || std::ranges::any_of(read.values, is_unwritten))
      verdict_.report("no phantom", read.key, who + " shows a value twice, or one that was never written",
                      reader ? std::set{*reader} : read.values);
    for (const OpId id : writes_) {
      const Op& put = ops_[id];
      if (put.kind != Op::Kind::put || read.values.contains(id) || !promises_.is_shown_to(read, put)) continue;
      if (!may_have_expired(put, read) && !may_be_replaced(id, read))
        verdict_.report(put.replace && !put.ttl ? "overwrite" : "expiry", read.key,
                        fmt::format("{} lacks value {}, which has neither expired nor been replaced", who, id),
                        {reader.value_or(id), id});
    }
  }

 private:
  /// Returns whether a majority read during `during` must know of `write`.
  bool majority_knows(const Op& during, const Op& write) const {
    if (write.ended >= during.began) return false;
    return promises_.is_shown_to(
        {.key = during.key, .strength = Op::Strength::majority, .began = during.began, .ended = lands_by(during)},
        write);
  }

  /// Returns whether the read that precedes an overwrite or a touch must know of `earlier`.
  bool has_read(const Op& write, const Op& earlier) const {
    return write.strength != Op::Strength::one && !write.sloppy && majority_knows(write, earlier);
  }

  /// Returns the put and the touches that may have set its deadline by the end of `read`.
  std::vector<const Op*> deadline_sources(const Op& put, const Op& read) const {
    std::vector sources{&put};
    for (const OpId id : touches_)
      if (ops_[id].began <= read.ended && lands_by(ops_[id]) >= put.began) sources.push_back(&ops_[id]);
    return sources;
  }

  /// Returns whether a touch that ended before `by` has certainly replaced the deadline that `source` gave to `put`.
  bool is_touched_after(const Op& source, const Op& put, const Op& read, Instant by) const {
    return lands_by(source) != unbounded && std::ranges::any_of(touches_, [&](OpId id) {
             const Op& touch = ops_[id];
             return touch.found && touch.ended < by && has_read(touch, source) && has_read(touch, put) &&
                    promises_.is_shown_to(read, touch) && majority_knows(read, touch);
           });
  }

  bool has_expired(const Op& put, const Op& read) const {
    return !ending_.wrong_clocks && std::ranges::all_of(deadline_sources(put, read), [&](const Op* source) {
      return read.began > latest_deadline(*source) + ending_.clock_error ||
             is_touched_after(*source, put, read, unbounded);
    });
  }

  bool may_have_expired(const Op& put, const Op& read) const {
    return std::ranges::any_of(deadline_sources(put, read), [&](const Op* source) {
      if (ending_.wrong_clocks) return source->ttl.has_value();
      const Instant deadline = earliest_deadline(*source);
      return read.ended >= deadline && !is_touched_after(*source, put, read, deadline);
    });
  }

  /// Returns whether the key may have no value at all, although its overwrites leave one.
  bool may_be_empty(const Op& read) const {
    const auto empties = [&](OpId id) {
      return ops_[id].began <= read.ended && (ops_[id].ttl || ops_[id].kind == Op::Kind::remove);
    };
    return std::ranges::any_of(writes_, empties) || std::ranges::any_of(touches_, empties);
  }

  /// A context also covers the values that were hidden from its reader.
  bool may_be_replaced(OpId id, const Op& read) const {
    const Op& put = ops_[id];
    const auto may_replace = [&](OpId other) {
      const Op& write = ops_[other];
      if (other == id || write.began > read.ended) return false;
      if (lands_by(write) >= put.began) return write.replace || write.unread || !write.covers.empty();
      return write.replace && put.replace && !has_read(put, write);
    };
    // Ids ascend, and the next writes are the likeliest.
    const auto next = std::ranges::upper_bound(writes_, id);
    return (std::any_of(next, writes_.end(), may_replace) || std::any_of(writes_.begin(), next, may_replace)) &&
           (!read.values.empty() || may_be_empty(read));
  }

  const std::vector<Op>& ops_;
  const Promises& promises_;
  const Ending& ending_;
  Verdict& verdict_;
  std::vector<OpId> writes_;  ///< puts and deletes that may have happened
  std::vector<OpId> touches_;
};

Op read_of_holding(const History& history, const Holding& holding, Instant at) {
  Op read{.key = holding.key, .strength = Op::Strength::majority, .began = at, .ended = at, .outcome = Outcome::done};
  for (const causal::Sibling& sibling : holding.object.siblings) {
    if (sibling.tombstone) continue;
    if (const auto put = history.writer_of(holding.key, sibling.value))
      read.values.insert(*put);
    else
      read.phantoms.push_back(sibling.value);
  }
  return read;
}

}  // namespace

void check_expiry(const History& history, const std::vector<OpId>& ids, const Promises& promises, const Ending& ending,
                  Verdict& verdict) {
  ExpiryCheck check(history, ids, promises, ending, verdict);
  for (const OpId id : ids) {
    const Op& op = history.ops[id];
    if (op.is_write() || op.outcome != Outcome::done) continue;
    const std::string who = fmt::format("read #{}", id);
    check.check_shown(id, who);
    check.check_complete(op, who, id);
  }
  for (const Holding& holding : ending.holdings)
    if (holding.key == history.ops[ids.front()].key)
      check.check_complete(read_of_holding(history, holding, ending.at), fmt::format("n{}", holding.host));
}

}  // namespace starling::sim
