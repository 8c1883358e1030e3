#include "sim/check/checker.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <map>

#include "causal/retry_record.hpp"
#include "sim/check/convergence.hpp"
#include "sim/check/end_rules.hpp"
#include "sim/check/key_history.hpp"
#include "sim/check/read_rules.hpp"
#include "sim/check/site_rules.hpp"
#include "sim/check/writes_in_doubt.hpp"

namespace starling::sim {

namespace {

/// A site marks its retry records and attempts by itself. A copy from a backup or a link names no replaced writes.
bool are_same_write(causal::Sibling a, causal::Sibling b, bool across_sites) {
  if (across_sites) a.flags |= causal::write_replaced_flag;
  if (across_sites) b.flags |= causal::write_replaced_flag;
  if (a.replaces.empty() || b.replaces.empty()) a.replaces = b.replaces;
  return a == b;
}

/// Rule 6, on what is there in the end: a dot names one write of one key.
void check_dots(const std::vector<Holding>& holdings, Verdict& verdict) {
  std::map<causal::Dot, std::pair<const Holding*, const causal::Sibling*>> named;
  for (const Holding& holding : holdings) {
    for (const causal::Sibling& sibling : holding.object.siblings) {
      const auto [first, fresh] = named.try_emplace(sibling.dot, &holding, &sibling);
      const auto [other, known] = first->second;
      if (fresh || (other->key == holding.key && are_same_write(*known, sibling, other->site != holding.site))) continue;
      verdict.report("no dot twice", holding.key,
                     fmt::format("dot {} of actor {} is one write on {} and another on {}", sibling.dot.n,
                                 to_string(sibling.dot.actor), host_label(other->site, other->host),
                                 host_label(holding.site, holding.host)));
    }
  }
}

}  // namespace

void check(const History& history, const Ending& ending, Verdict& verdict) {
  check_dots(ending.holdings, verdict);
  std::map<std::size_t, std::vector<OpId>> by_key;
  for (OpId id = 0; id < history.ops.size(); ++id) by_key[history.ops[id].key].push_back(id);
  std::map<std::size_t, std::vector<Holding>> held;
  for (const Holding& holding : ending.holdings) held[holding.key].push_back(holding);
  for (auto& [key, ids] : by_key) {
    KeyHistory of_key(history, std::move(ids), ending);
    bound_writes_in_doubt(of_key);
    check_ending(of_key, held[key], ending.at, verdict);
    check_reads(of_key, verdict);
    check_later_wins(of_key, verdict);
    held[key] = without_expired(of_key, std::move(held[key]), ending.at);
  }
  std::vector<Holding> at_rest;
  for (auto& [key, holdings] : held) std::ranges::move(holdings, std::back_inserter(at_rest));
  check_convergence(at_rest, ending.owings, verdict);
  check_agreement(at_rest, ending.linkage, verdict);
}

std::vector<Violation> check(const History& history, const Ending& ending) {
  Verdict verdict;
  check(history, ending, verdict);
  return verdict.take();
}

}  // namespace starling::sim
