#include "sim/check/key_history.hpp"

#include <algorithm>

namespace starling::sim {

KeyHistory::KeyHistory(const History& history, std::vector<OpId> ids, const Ending& ending)
    : history_(history),
      ids_(std::move(ids)),
      only_site_(ending.replicas, ending.losses, ending.moves, ending.calm),
      sites_(ending.sites.empty() ? std::span<const Promises>(&only_site_, 1) : std::span(ending.sites)),
      ending_(ending) {
  std::ranges::stable_sort(ids_, {}, [this](OpId id) { return op(id).began; });
  for (const OpId id : ids_) {
    const Op& one = op(id);
    for (SiteIndex site = 0; site < sites(); ++site)
      known_[id].earliest_arrivals.at(site) = linkage().earliest_arrival({one.site, site}, one.began);
    if (one.ranged != Op::Ranged::none) continue;
    if (one.is_write() ? one.outcome == Outcome::refused : one.outcome != Outcome::done) continue;
    (!one.is_write() ? reads_ : one.kind == Op::Kind::touch ? touches_ : writes_).push_back(id);
    if (one.replaces_all()) replacing_all_.push_back(id);
    for (const OpId put : one.covers) known_[put].covering.push_back(id);
    for (const OpId put : one.values) known_[put].first_read = std::min(known_[put].first_read, one.ended);
  }
}

bool KeyHistory::is_shown_locally(const Op& read, const Op& write, Exemptions allowed) const {
  return read.site == write.site && sites_[read.site].is_shown_to(read, write, allowed) &&
         !linkage().may_be_undone(write, read.ended, allowed);
}

const std::vector<Op>& KeyHistory::copies_of(OpId write, Exemptions allowed) const {
  const auto [entry, is_new] = copies_.try_emplace({write, allowed});
  if (!is_new) return entry->second;
  for (const auto& [route, since, until] : linkage().waits) {
    Op step{.key = key(), .strength = Op::Strength::majority, .began = since, .ended = until, .site = route.to};
    if (is_shown_to(step, write, allowed)) continue;
    step.site = route.from;
    if (!is_shown_to(step, write, allowed)) continue;
    step.kind = op(write).kind;
    step.outcome = Outcome::done;
    step.site = route.to;
    entry->second.push_back(std::move(step));
  }
  return entry->second;
}

bool KeyHistory::is_shown_to(const Op& read, OpId write, Exemptions allowed) const {
  const auto is_shown = [&](const Op& copy) { return is_shown_locally(read, copy, allowed); };
  if (is_shown(op(write))) return true;
  if (sites() == 1 || op(write).ended >= read.began) return false;
  if (std::ranges::any_of(copies_of(write, allowed), is_shown)) return true;
  if (read.reader != Op::Reader::replica) return false;
  // In the end a site has all that the sites before it have kept, whatever the quorums were.
  for (SiteIndex source = 0; source < sites(); ++source) {
    const Op there{.key = key(), .began = read.began, .ended = read.ended, .reader = read.reader, .site = source};
    const auto is_kept = [&](const Op& copy) { return is_shown_locally(there, copy, allowed); };
    if (linkage().leads({source, read.site}) &&
        (is_kept(op(write)) || std::ranges::any_of(copies_of(write, allowed), is_kept)))
      return true;
  }
  return false;
}

bool KeyHistory::may_repeat(OpId write, Exemptions allowed) const {
  const Op& one = op(write);
  if (!one.may_be_twice()) return false;
  if (one.unrecognised && allowed.has(*one.unrecognised)) return true;
  // A site's snapshot can hold the first attempt, and lack the retry with its record.
  const Op start{.began = one.began, .ended = one.began, .site = one.site};
  return linkage().may_be_undone(one, unbounded, allowed) && !linkage().may_be_undone(start, unbounded, allowed);
}

Instant KeyHistory::lands_by(OpId id, Exemptions allowed) const {
  const Op& write = op(id);
  if (may_repeat(id, allowed)) return unbounded;
  const bool is_over = write.outcome == Outcome::done ||
                       (write.outcome == Outcome::in_doubt && !allowed.has(Exemption::write_in_doubt));
  if (is_over) return write.ended;
  return std::min(known_.at(id).bound, write.may_be_twice() ? unbounded : known_.at(id).first_read);
}

bool KeyHistory::majority_knows(OpId write, SiteIndex site, Instant from, Instant to, Exemptions allowed) const {
  if (op(write).ended >= from) return false;
  const Op read{.key = key(), .strength = Op::Strength::majority, .began = from, .ended = to, .site = site};
  return is_shown_to(read, write, allowed) && !may_repeat(write, allowed);
}

bool KeyHistory::has_read(OpId write, OpId earlier, Exemptions allowed) const {
  return op(write).strength != Op::Strength::one && !op(write).sloppy &&
         majority_knows(earlier, op(write).site, op(write).began, lands_by(write, allowed), allowed);
}

}  // namespace starling::sim
