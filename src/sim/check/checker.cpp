#include "sim/check/checker.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "sim/check/convergence.hpp"
#include "sim/check/end_rules.hpp"
#include "sim/check/expiry_rules.hpp"
#include "sim/check/key_history.hpp"
#include "sim/check/promises.hpp"
#include "sim/check/read_rules.hpp"

namespace starling::sim {

namespace {

/// Rule 6, on what is there in the end: a dot names one write of one key.
void check_dots(const std::vector<Holding>& holdings, Verdict& verdict) {
  std::map<causal::Dot, std::pair<const Holding*, const causal::Sibling*>> named;
  for (const Holding& holding : holdings) {
    for (const causal::Sibling& sibling : holding.object.siblings) {
      const auto [first, fresh] = named.try_emplace(sibling.dot, &holding, &sibling);
      if (fresh || (first->second.first->key == holding.key && *first->second.second == sibling)) continue;
      verdict.report("no dot twice", holding.key,
                     fmt::format("dot {} of actor {} is one write on n{} and another on n{}", sibling.dot.n,
                                 to_string(sibling.dot.actor), first->second.first->host, holding.host));
    }
  }
}

}  // namespace

std::vector<Violation> check(const History& history, const Ending& ending) {
  Verdict verdict;
  check_dots(ending.holdings, verdict);
  std::map<std::size_t, std::vector<OpId>> by_key;
  for (OpId id = 0; id < history.ops.size(); ++id) by_key[history.ops[id].key].push_back(id);
  std::map<std::size_t, std::vector<Holding>> held;
  for (const Holding& holding : ending.holdings) held[holding.key].push_back(holding);
  const Promises promises(ending.replicas, ending.losses, ending.moves);
  const auto expires = [&](OpId id) { return history.ops[id].ttl || history.ops[id].kind == Op::Kind::touch; };
  std::vector<Holding> at_rest = ending.holdings;
  for (auto& [key, ids] : by_key) {
    // A value may expire between the reading of two replicas.
    if (std::ranges::any_of(ids, expires))
      std::erase_if(at_rest, [expiring = key](const Holding& holding) { return holding.key == expiring; });
    if (std::ranges::any_of(ids, [&](OpId id) { return history.ops[id].replace || expires(id); })) {
      check_expiry(history, ids, promises, ending, verdict);
      continue;
    }
    const KeyHistory of_key(history, std::move(ids));
    check_ending(history, of_key, promises, held[key], verdict);
    check_reads(of_key, promises, verdict);
  }
  check_convergence(at_rest, ending.owings, verdict);
  return verdict.take();
}

}  // namespace starling::sim
