#include "sim/explore/explorer.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <deque>
#include <utility>

#include "base/ensure.hpp"

namespace starling::sim {

bool Deviations::take(const std::function<std::string()>& describe) {
  const std::size_t number = opportunities_++;
  if (taken_.size() == placement_.size() || placement_[taken_.size()] != number) return false;
  taken_.push_back(describe());
  return true;
}

std::string Counterexample::describe() const {
  std::string text = fmt::format("placement {{{}}}", fmt::join(placement, ", "));
  for (const std::string& deviation : deviations) text += "\n  " + deviation;
  for (const Violation& violation : violations) text += fmt::format("\n  => {}: {}", violation.rule, violation.what);
  return text;
}

Exploration explore(const Case& run, std::size_t deviations_max) {
  Exploration result;
  for (std::deque<Placement> open(1); !open.empty() && !result.found; open.pop_front()) {
    const Placement& placement = open.front();
    Deviations deviations(placement);
    std::vector<Violation> violations = run(deviations);
    ++result.runs;
    ensure(deviations.taken().size() == placement.size(), "a case repeats itself up to its last deviation");
    if (!violations.empty()) result.found = {placement, deviations.taken(), std::move(violations)};
    if (placement.size() == deviations_max) continue;
    for (std::size_t next = placement.empty() ? 0 : placement.back() + 1; next < deviations.opportunities(); ++next)
      open.emplace_back(placement).push_back(next);
  }
  return result;
}

}  // namespace starling::sim
