#include "sim/check/violation.hpp"

#include <algorithm>
#include <map>

namespace starling::sim {

void Verdict::judge(std::size_t key, const std::vector<Case>& cases, const std::function<Breaches(Exemptions)>& find) {
  std::set<Case> open;
  for (const Breach& breach : find(Exemptions::none())) open.insert(breach.of);
  for (Breach& breach : open.empty() ? Breaches() : find(Exemptions::all())) {
    open.erase(breach.of);
    report(breach.of.first, key, std::move(breach.what), std::move(breach.ops));
  }
  std::map<Case, Exemption> excused;
  for (std::size_t row = 0; excused.size() < open.size(); ++row) {
    const Breaches left = find(Exemptions(row + 1));
    for (const Case& one : open)
      if (!std::ranges::contains(left, one, &Breach::of)) excused.emplace(one, exemption_table.at(row).exemption);
  }
  for (const auto& [one, exemption] : excused) coverage.excuse(one.first, exemption);
  for (const Case& one : cases)
    if (!excused.contains(one)) coverage.judge(one.first);
}

}  // namespace starling::sim
