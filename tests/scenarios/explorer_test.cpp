// Searches each of the small cases completely. STARLING_CASE names a single case, and STARLING_DEVIATIONS is the depth.
#include <doctest/doctest.h>

#include <cstdlib>

#include "explored_cases.hpp"

namespace starling::sim {
namespace {

TEST_CASE("the explorer tries every placement once, and reports the shortest failure") {
  std::set<Placement> tried;
  const auto fails_with = [&](Placement fatal) {
    return [&tried, fatal = std::move(fatal)](Deviations& deviations) {
      Placement taken;
      for (std::size_t number = 0; number < 5; ++number)
        if (deviations.take([] { return "a deviation"; })) taken.push_back(number);
      tried.insert(taken);
      return std::vector<Violation>(std::ranges::includes(taken, fatal) ? 1 : 0);
    };
  };
  CHECK(explore(fails_with({0, 1, 2, 3}), 3).runs == 1 + 5 + 10 + 10);
  CHECK(tried.size() == 26);
  CHECK(explore(fails_with({2, 4}), 3).found.value().placement == Placement{2, 4});
}

TEST_CASE("no placement of deviations breaks a promise") {
  const char* only = std::getenv("STARLING_CASE");
  const char* depth = std::getenv("STARLING_DEVIATIONS");
  REQUIRE((only == nullptr || explored_cases().contains(only)));
  for (const auto& named : explored_cases()) {
    if (only != nullptr && named.first != only) continue;
    const Exploration result = explore(named.second, depth != nullptr ? std::stoul(depth) : 2);
    MESSAGE(named.first << ": " << result.runs << " runs");
    if (result.found) FAIL_CHECK(named.first << ": " << result.found->describe());
    CHECK(result.runs > 100);
  }
}

}  // namespace
}  // namespace starling::sim
