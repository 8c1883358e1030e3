#include "sim/check/convergence.hpp"

#include <fmt/format.h>

#include <map>

namespace starling::sim {

namespace {

std::vector<causal::Sibling> live(const causal::Object& object) {
  std::vector<causal::Sibling> siblings;
  for (const causal::Sibling& sibling : object.siblings)
    if (!sibling.tombstone) siblings.push_back(sibling);
  for (causal::Sibling& sibling : siblings) sibling.replaces = {};  // a link or a backup leaves them out
  return siblings;
}

std::string difference(const Holding& a, const Holding& b) {
  return fmt::format("{} and {} hold different siblings", host_label(a.site, a.host), host_label(b.site, b.host));
}

}  // namespace

void check_agreement(const std::vector<Holding>& holdings, const Linkage& linkage, Verdict& verdict) {
  std::map<std::size_t, std::map<SiteIndex, const Holding*>> by_key;
  for (const Holding& holding : holdings) by_key[holding.key].emplace(holding.site, &holding);
  for (const auto& [key, by_site] : by_key)
    for (const auto& [here, ours] : by_site)
      for (const auto& [there, theirs] : by_site) {
        if (here >= there || !linkage.leads({here, there}) || !linkage.leads({there, here})) continue;
        verdict.coverage.judge("sites agree");
        if (live(ours->object) != live(theirs->object)) verdict.report("sites agree", key, difference(*ours, *theirs));
      }
}

void check_convergence(const std::vector<Holding>& holdings, const std::vector<Owing>& owings, Verdict& verdict) {
  std::map<std::pair<SiteIndex, std::size_t>, const Holding*> first;
  for (const Holding& holding : holdings) {
    const Holding& other = *first.emplace(std::pair(holding.site, holding.key), &holding).first->second;
    if (live(holding.object) != live(other.object))
      verdict.report("convergence", holding.key, difference(other, holding));
  }
  if (!first.empty()) verdict.coverage.judge("convergence", first.size());
  for (const Owing& owing : owings)
    verdict.report("convergence", 0, fmt::format("n{} keeps {} hints for n{}", owing.host, owing.hints, owing.to));
}

}  // namespace starling::sim
