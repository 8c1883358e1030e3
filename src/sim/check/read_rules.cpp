#include "sim/check/read_rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "sim/check/deadlines.hpp"
#include "sim/check/replacement.hpp"

namespace starling::sim {

namespace {

/// The times within which replicas exchange a key.
constexpr Duration read_repair = 1s, read_repair_under_faults = 10s, anti_entropy = 20min;

/// Returns whether the put has certainly been replaced, or has expired, when the read begins.
bool is_gone(const KeyHistory& key, OpId put, const Op& read, Exemptions allowed) {
  return find_replacement(key, put, read, allowed) || has_expired(key, put, read, allowed);
}

/// Returns whether a write may have replaced only the stranded attempt of a put, which its client had read at one
/// replica. The other replicas then keep the retry until that one tells them that both are the same put.
bool may_have_replaced_stranded(const KeyHistory& key, OpId put) {
  return std::ranges::any_of(key.reads(), [&](OpId id) {
    const Op& read = key.op(id);
    const auto uses_context = [&](OpId write) {
      return key.op(write).client == read.client && key.op(write).began >= read.ended;
    };
    return read.strength == Op::Strength::one && read.values.contains(put) &&
           std::ranges::any_of(key.covering(put), uses_context);
  });
}

/// Returns whether the put, or a write that may have replaced it, was made at another site than the read.
bool involves_other_site(const KeyHistory& key, OpId put, const Op& read) {
  const auto is_remote = [&](OpId id) { return key.op(id).site != read.site && key.op(id).began <= read.ended; };
  return is_remote(put) || std::ranges::any_of(key.covering(put), is_remote) ||
         std::ranges::any_of(key.replacing_all(), is_remote);
}

/// Returns whether an attempt of a put that is gone can still be stranded on a replica. That ends with the replica's
/// next exchange of the key: by the repair after a read that asks it, or else by anti-entropy.
bool may_be_stranded(const KeyHistory& key, OpId id, const Op& read, Exemptions allowed) {
  const Op& put = key.op(id);
  if (!allowed.has(Exemption::late_attempt) || !put.may_be_twice()) return false;
  const bool has_crossed = key.sites() > 1 && involves_other_site(key, id, read);
  if (const auto at = key.calm(read.site).latest_start(anti_entropy, read.began);
      at > put.ended && !has_crossed &&
      is_gone(key, id, {.key = put.key, .strength = Op::Strength::all, .began = *at, .ended = *at, .site = read.site},
              allowed))
    return false;
  const bool may_show_retry = may_have_replaced_stranded(key, id);
  return std::ranges::none_of(key.reads(), [&](OpId other) {
    const Op& earlier = key.op(other);
    if (earlier.site != read.site) return false;
    if (earlier.strength == Op::Strength::one || earlier.ended + read_repair >= read.began) return false;
    const bool shows =
        earlier.values.contains(id) && !may_show_retry;  // the stranded attempt, so it asked that replica
    // The site that can tell that both attempts are one write must get this one, and answer.
    if (has_crossed)
      return shows && is_gone(key, id, earlier, allowed) &&
             !key.linkage().may_be_undone(earlier, read.ended, allowed) &&
             key.linkage().exchanged_by(key.linkage().exchanged_by(earlier.ended + read_repair_under_faults)) <
                 read.began;
    const bool repairs = earlier.reader == Op::Reader::client && !earlier.scanned && earlier.began > put.ended &&
                         (shows || (earlier.strength == Op::Strength::all && !put.sloppy));
    const bool is_repaired = (shows && earlier.began + read_repair_under_faults < read.began) ||
                             (repairs && key.calm(read.site).covers(earlier.began - read_repair, earlier.ended + read_repair));
    return is_repaired && is_gone(key, id, earlier, allowed);
  });
}

/// Returns whether the read may show the overwrite `put`, which had lost to `winner` in the read `defeat`. Each stranded
/// attempt can turn the contest twice: when it is found, and when it is retired. So can each of the `removals`, the
/// attempts of other writes that may have removed the winner alone.
bool may_turn(const KeyHistory& key, OpId put, OpId winner, std::size_t removals, const Op& defeat, const Op& read,
              Exemptions allowed) {
  if (key.may_repeat(put, allowed) || key.may_repeat(winner, allowed)) return true;
  const Instant landed = std::max(key.lands_by(put, allowed), key.lands_by(winner, allowed));
  // Between sites, an attempt can be stranded behind any link.
  const bool is_repaired = key.sites() == 1 && key.calm(read.site).latest_start(anti_entropy, defeat.began) > landed;
  std::size_t causes = removals;
  if (allowed.has(Exemption::late_attempt) && !is_repaired)
    causes += key.op(put).copies_max() + key.op(winner).copies_max() - 2;
  if (causes == 0 || key.sites() > 1) return causes > 0;
  // Reads can go either way until the repair that the first of them causes.
  std::size_t turns = 0;
  const Op* last = nullptr;
  for (const OpId id : key.reads()) {
    const Op& next = key.op(id);
    const bool shows_put = next.values.contains(put);
    if (next.began > read.began || next.strength == Op::Strength::one || next.began <= landed) continue;
    if (!shows_put && !next.values.contains(winner)) continue;
    if (last && (last->values.contains(put) == shows_put || next.began <= last->ended + read_repair_under_faults))
      continue;
    turns += last ? 1 : 0;
    last = &next;
  }
  return turns <= 2 * causes;
}

/// Returns whether the read may show a put that is gone.
bool may_return(const KeyHistory& key, OpId put, const Op& read, Exemptions allowed) {
  return key.may_repeat(put, allowed) || may_be_stranded(key, put, read, allowed);
}

class ReadCheck {
 public:
  ReadCheck(const KeyHistory& key, OpId id, Exemptions allowed)
      : key_(key), id_(id), read_(key.op(id)), allowed_(allowed) {}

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
    const auto is_due = [&](OpId write) { return key_.is_shown_to(read_, write, allowed_); };
    if (read_.empty_context && std::ranges::any_of(key_.writes(), is_due)) report("reads", "has no context");
    return std::move(breaches_);
  }

 private:
  bool is_client() const { return read_.reader == Op::Reader::client; }
  const char* rule_of(const Op& write) const {
    return write.site != read_.site ? "crossing" : write.replace ? "overwrite" : "reads";
  }

  void check_value(OpId put) {
    if (key_.op(put).outcome == Outcome::refused || key_.op(put).began > read_.ended)
      return report("reads", fmt::format("returned value {}, whose put was refused", put));
    if (key_.may_arrive(put, read_.site) > read_.ended)
      return report("crossing", fmt::format("returned value {}, which no link can have brought", put));
    if (const auto write = find_replacement(key_, put, read_, allowed_);
        write && !may_return(key_, put, read_, allowed_))
      report(rule_of(key_.op(*write)), fmt::format("returned {}, which #{} had been written over", put, *write),
             {*write});
    if (!is_client()) return;
    if (has_expired(key_, put, read_, allowed_) && !may_return(key_, put, read_, allowed_))
      report("expiry", fmt::format("returned {} after its deadline", put));
    if (const auto earlier = find_defeat(put))
      report("overwrite", fmt::format("returned {}, which had lost in #{}", put, *earlier), {*earlier});
  }

  /// Returns an earlier read in which this overwrite lost to another that no write can have removed alone.
  std::optional<OpId> find_defeat(OpId put) const {
    const auto is_overwrite = [&](OpId id) { return key_.op(id).replace; };
    if (!is_overwrite(put)) return std::nullopt;
    for (const OpId id : key_.reads()) {
      const Op& earlier = key_.op(id);
      if (earlier.site != read_.site || earlier.ended >= read_.began) continue;
      if (!key_.majority_knows(put, earlier.site, earlier.began, earlier.ended, allowed_)) continue;
      if (earlier.values.contains(put) || !key_.is_shown_to(earlier, put, allowed_)) continue;
      const auto winner = std::ranges::find_if(earlier.values, is_overwrite);
      if (winner == earlier.values.end() || !key_.is_shown_to(read_, *winner, allowed_)) continue;
      if (key_.linkage().may_be_undone(earlier, read_.ended, allowed_) ||
          may_expire_without(key_, *winner, put, read_, allowed_))
        continue;
      const auto may_remove_winner = [&](OpId other) {
        const Op& write = key_.op(other);
        return other != put && other != *winner && (write.replaces_all() || !write.covers.empty()) &&
               write.began <= read_.ended && key_.lands_by(other, allowed_) >= key_.op(*winner).began;
      };
      std::size_t removals = 0;
      for (const OpId other : key_.writes()) removals += may_remove_winner(other) ? key_.op(other).copies_max() : 0;
      if (!may_turn(key_, put, *winner, removals, earlier, read_, allowed_)) return id;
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
  Verdict::Breaches breaches_;
};

/// Returns when the first of these operations began that has the property.
Instant first_with(const KeyHistory& key, const std::vector<OpId>& ids, auto property) {
  const auto first = std::ranges::find_if(ids, [&](OpId id) { return static_cast<bool>(key.op(id).*property); });
  return first == ids.end() ? unbounded : key.op(*first).began;
}

/// A touch reads the key, and tells whether it found a value.
Verdict::Breaches check_touch(const KeyHistory& key, OpId id, Exemptions allowed) {
  Op read = key.op(id);
  read.strength = read.strength == Op::Strength::one || read.sloppy ? Op::Strength::one : Op::Strength::majority;
  Verdict::Breaches breaches;
  if (read.found && !may_exist(key, read, allowed))
    breaches.push_back({{"expiry", id}, fmt::format("touch #{} found a value, although none was left", id), {id}});
  if (!read.found)
    for (const OpId put : find_missing(key, read, allowed))
      breaches.push_back({{"expiry", id}, fmt::format("touch #{} did not find value {}", id, put), {id, put}});
  return breaches;
}

}  // namespace

void check_reads(const KeyHistory& key, Verdict& verdict) {
  const Instant overwritten = first_with(key, key.writes(), &Op::replace);
  const Instant expiring = std::min(first_with(key, key.writes(), &Op::ttl), first_with(key, key.touches(), &Op::ttl));
  for (const OpId id : key.reads()) {
    const Op& read = key.op(id);
    const bool is_client = read.reader == Op::Reader::client;
    std::vector<Verdict::Case> cases{{is_client ? "reads" : "backups", id}};
    if (is_client && key.sites() > 1) cases.emplace_back("crossing", id);
    if (is_client && overwritten <= read.ended) cases.emplace_back("overwrite", id);
    if (is_client && expiring <= read.ended) cases.emplace_back("expiry", id);
    verdict.judge(key.key(), cases, [&](Exemptions allowed) { return ReadCheck(key, id, allowed).run(); });
  }
  for (const OpId id : key.touches())
    if (key.op(id).outcome == Outcome::done)
      verdict.judge(key.key(), {{"expiry", id}}, [&](Exemptions allowed) { return check_touch(key, id, allowed); });
}

bool may_exist(const KeyHistory& key, const Op& read, Exemptions allowed) {
  return std::ranges::any_of(key.writes() | std::views::reverse, [&](OpId id) {
    const Op& put = key.op(id);
    return put.kind == Op::Kind::put && put.began <= read.ended &&
           (!is_gone(key, id, read, allowed) || may_return(key, id, read, allowed));
  });
}

}  // namespace starling::sim
