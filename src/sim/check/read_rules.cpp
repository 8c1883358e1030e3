#include "sim/check/read_rules.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sim/check/deadlines.hpp"
#include "sim/check/replacement.hpp"

namespace starling::sim {

namespace {

/// A stranded attempt is dropped at the next exchange of its key, which a read of several replicas begins.
constexpr Duration late_attempt_shows = 10s;

class ReadCheck {
 public:
  /// `returned`: when a read first showed a value that should have been gone.
  ReadCheck(const KeyHistory& key, OpId id, Exemptions allowed, std::map<OpId, Instant>& returned)
      : key_(key), id_(id), read_(key.op(id)), allowed_(allowed), returned_(returned) {}

  Verdict::Breaches run() {
    for (const Bytes& bytes : read_.phantoms)
      report("reads", fmt::format("returned {} bytes that nobody wrote", bytes.size()));
    if (read_.repeats) report("reads", "returned a value twice");
    if (is_client() && std::ranges::count_if(read_.values, [&](OpId put) { return key_.op(put).replace; }) > 1)
      report("overwrite", "returned several overwrites");
    for (const OpId put : read_.values) check_value(put);
    for (const OpId put : find_missing(key_, read_, allowed_)) {
      const Op& write = key_.op(put);
      report(write.ttl || !key_.touches().empty() ? "expiry" : rule_of(write),
             fmt::format("lacks value {}, acknowledged before it began", put), {put});
    }
    const auto is_due = [&](OpId write) { return key_.promises().is_shown_to(read_, key_.op(write), allowed_); };
    if (read_.empty_context && std::ranges::any_of(key_.writes(), is_due)) report("reads", "has no context");
    return std::move(breaches_);
  }

 private:
  bool is_client() const { return read_.reader == Op::Reader::client; }
  static const char* rule_of(const Op& write) { return write.replace ? "overwrite" : "reads"; }

  void check_value(OpId put) {
    if (key_.op(put).outcome == Outcome::refused || key_.op(put).began > read_.ended)
      return report("reads", fmt::format("returned value {}, whose put was refused", put));
    if (const auto write = find_replacement(key_, put, read_, allowed_); write && !may_return(put))
      report(rule_of(key_.op(*write)), fmt::format("returned {}, which #{} had been written over", put, *write),
             {*write});
    if (!is_client()) return;
    if (has_expired(key_, put, read_, allowed_) && !may_return(put))
      report("expiry", fmt::format("returned {} after its deadline", put));
    if (const auto earlier = find_defeat(put))
      report("overwrite", fmt::format("returned {}, which had lost in #{}", put, *earlier), {*earlier});
  }

  bool may_return(OpId put) {
    if (read_.strength != Op::Strength::one) returned_.try_emplace(put, read_.began);
    const Instant first = returned_.contains(put) ? returned_.at(put) : read_.began;
    return key_.may_repeat(put, allowed_) || (allowed_.has(Exemption::late_attempt) && key_.op(put).may_be_twice() &&
                                              read_.began <= first + late_attempt_shows);
  }

  /// Returns an earlier read in which this overwrite lost to another that no write can have removed alone.
  std::optional<OpId> find_defeat(OpId put) const {
    const auto is_single_overwrite = [&](OpId id) { return key_.op(id).replace && !key_.op(id).may_be_twice(); };
    if (!is_single_overwrite(put)) return std::nullopt;
    for (const OpId id : key_.reads()) {
      const Op& earlier = key_.op(id);
      if (earlier.ended >= read_.began || !key_.majority_knows(put, earlier.began, earlier.ended, allowed_)) continue;
      if (earlier.values.contains(put) || !key_.promises().is_shown_to(earlier, key_.op(put), allowed_)) continue;
      const auto winner = std::ranges::find_if(earlier.values, is_single_overwrite);
      if (winner == earlier.values.end() || !key_.promises().is_shown_to(read_, key_.op(*winner), allowed_)) continue;
      const auto may_remove_winner = [&](OpId other) {
        const Op& write = key_.op(other);
        return other != put && other != *winner && (write.replaces_all() || !write.covers.empty()) &&
               write.began <= read_.ended && key_.lands_by(other, allowed_) >= key_.op(*winner).began;
      };
      if (std::ranges::none_of(key_.writes(), may_remove_winner)) return id;
    }
    return std::nullopt;
  }

  void report(const char* rule, std::string_view what, std::set<OpId> ops = {}) {
    ops.insert(id_);
    ops.insert(read_.values.begin(), read_.values.end());
    breaches_.push_back({{is_client() ? rule : "backups", id_},
                         fmt::format("{} #{} {}", is_client() ? "get" : "backup", id_, what),
                         std::move(ops)});
  }

  const KeyHistory& key_;
  OpId id_;
  const Op& read_;
  Exemptions allowed_;
  std::map<OpId, Instant>& returned_;
  Verdict::Breaches breaches_;
};

/// Returns when the first of these operations began that has the property.
Instant first_with(const KeyHistory& key, const std::vector<OpId>& ids, auto property) {
  const auto first = std::ranges::find_if(ids, [&](OpId id) { return static_cast<bool>(key.op(id).*property); });
  return first == ids.end() ? unbounded : key.op(*first).began;
}

/// Returns whether a late attempt of the put came back so long before `read` that it must have been dropped.
bool has_returned_long_ago(const KeyHistory& key, OpId put, const Op& read, Exemptions allowed) {
  return std::ranges::any_of(key.reads(), [&](OpId id) {
    const Op& earlier = key.op(id);
    return earlier.strength != Op::Strength::one && earlier.began + late_attempt_shows < read.began &&
           earlier.values.contains(put) && find_replacement(key, put, earlier, allowed);
  });
}

}  // namespace

void check_reads(const KeyHistory& key, Verdict& verdict) {
  const Instant overwritten = first_with(key, key.writes(), &Op::replace);
  const Instant expiring = std::min(first_with(key, key.writes(), &Op::ttl), first_with(key, key.touches(), &Op::ttl));
  std::map<OpId, Instant> returned;
  for (const OpId id : key.reads()) {
    const Op& read = key.op(id);
    const bool is_client = read.reader == Op::Reader::client;
    std::vector<Verdict::Case> cases{{is_client ? "reads" : "backups", id}};
    if (is_client && overwritten <= read.ended) cases.emplace_back("overwrite", id);
    if (is_client && expiring <= read.ended) cases.emplace_back("expiry", id);
    verdict.judge(key.key(), cases, [&](Exemptions allowed) { return ReadCheck(key, id, allowed, returned).run(); });
  }
  for (const OpId id : key.touches()) {
    Op empty = key.op(id);
    if (empty.outcome != Outcome::done || empty.found || empty.strength == Op::Strength::one) continue;
    empty.strength = Op::Strength::majority;
    verdict.judge(key.key(), {{"expiry", id}}, [&](Exemptions allowed) {
      Verdict::Breaches breaches;
      for (const OpId put : find_missing(key, empty, allowed))
        breaches.push_back({{"expiry", id}, fmt::format("touch #{} did not find value {}", id, put), {id, put}});
      return breaches;
    });
  }
}

bool may_exist(const KeyHistory& key, const Op& read, Exemptions allowed) {
  return std::ranges::any_of(key.writes(), [&](OpId id) {
    const Op& put = key.op(id);
    if (put.kind != Op::Kind::put || put.began > read.ended) return false;
    if (key.may_repeat(id, allowed)) return true;
    if (allowed.has(Exemption::late_attempt) && put.may_be_twice() && !has_returned_long_ago(key, id, read, allowed))
      return true;
    return !find_replacement(key, id, read, allowed) && !has_expired(key, id, read, allowed);
  });
}

}  // namespace starling::sim
