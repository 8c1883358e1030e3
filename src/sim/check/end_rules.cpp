#include "sim/check/end_rules.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "causal/visibility.hpp"
#include "sim/check/deadlines.hpp"
#include "sim/check/replacement.hpp"

namespace starling::sim {

namespace {

Op read_of(const KeyHistory& key, const Holding& holding, Instant at) {
  Op read{.key = holding.key, .began = at, .ended = at, .outcome = Outcome::done, .reader = Op::Reader::replica};
  read.site = holding.site;
  key.history().record_values(read, holding.object);
  return read;
}

void check_holding(const KeyHistory& key, HostIndex host, const Op& held, Exemptions allowed,
                   Verdict::Breaches& breaches) {
  const auto report = [&](const char* rule, OpId write, const std::string& what) {
    breaches.push_back({{rule, write}, fmt::format("{} {}", host_label(held.site, host), what), held.values});
    breaches.back().ops.insert(write);
  };
  Adds sum;
  for (const OpId put : held.values) {
    if (key.op(put).outcome == Outcome::refused)
      report("no phantom", put, fmt::format("holds value {}, whose put was refused", put));
    sum.join(key.op(put).adds);
  }
  for (const OpId put : find_missing(key, held, allowed))
    report("no loss", put, fmt::format("has nothing of value {}, which was acknowledged", put));
  for (const OpId put : key.writes())
    if (!key.op(put).adds.empty() && !sum.contains(put) && key.is_shown_to(held, put, allowed))
      report("no loss", put, fmt::format("counts {} adds, and not #{}, which was acknowledged", sum.size(), put));
  for (const OpId put : held.values)
    if (const auto write = find_replacement(key, put, held, allowed); write && !key.may_repeat(put, allowed))
      report(key.op(*write).kind == Op::Kind::put ? "antichain" : "no resurrection", *write,
             fmt::format("holds {}, which #{} had been written over", put, *write));
}

}  // namespace

void check_ending(const KeyHistory& key, const std::vector<Holding>& holdings, Instant at, Verdict& verdict) {
  if (holdings.empty()) return;
  std::vector<Op> reads;
  for (const Holding& holding : holdings) {
    const Op& held = reads.emplace_back(read_of(key, holding, at));
    verdict.coverage.judge("no phantom", held.values.size() + held.phantoms.size());
    for (const Bytes& bytes : held.phantoms)
      verdict.report("no phantom", key.key(),
                     fmt::format("n{} holds {} bytes that nobody wrote", holding.host, bytes.size()), held.values);
  }
  std::vector<Verdict::Case> cases;
  for (const OpId id : key.writes()) {
    const Op& write = key.op(id);
    if (write.outcome != Outcome::done) continue;
    if (write.kind == Op::Kind::put) cases.emplace_back("no loss", id);
    if (write.replaces_all() || !write.covers.empty())
      cases.emplace_back(write.kind == Op::Kind::put ? "antichain" : "no resurrection", id);
  }
  verdict.judge(key.key(), cases, [&](Exemptions allowed) {
    Verdict::Breaches breaches;
    for (std::size_t i = 0; i < holdings.size(); ++i) check_holding(key, holdings[i].host, reads[i], allowed, breaches);
    return breaches;
  });
}

std::vector<Holding> without_expired(const KeyHistory& key, std::vector<Holding> holdings, Instant at) {
  std::set<OpId> expired;
  for (const Holding& holding : holdings) {
    const Op held = read_of(key, holding, at);
    for (const OpId put : held.values)
      if (may_have_expired(key, put, held, Exemptions::none())) expired.insert(put);
  }
  // The losers of an overwrite go with their winner.
  const bool losers_go = std::ranges::any_of(expired, [&](OpId put) { return key.op(put).replace; });
  for (Holding& holding : holdings)
    std::erase_if(holding.object.siblings, [&](const causal::Sibling& sibling) {
      if (causal::is_touch(sibling)) return !expired.empty();
      const auto put = key.history().writer_of(holding.key, sibling.value);
      return put && (expired.contains(*put) || (losers_go && key.op(*put).replace));
    });
  return holdings;
}

}  // namespace starling::sim
