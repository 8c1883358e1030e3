#include <doctest/doctest.h>

#include "sim/trial.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

/// What each rule must judge in these seeds, and what it may excuse. Lower a share when the product allows it.
struct Bound {
  const char* rule;
  std::uint64_t judged_min;
  double excused_percent_max;
};
constexpr Bound bounds[] = {
    {"antichain", 100'000, 0.01},
    {"availability", 200'000, 58},
    {"backups", 5'000, 0.13},  // should be 0.1: see the known fault below
    {"convergence", 4'000, 0},
    {"exits", 1'000, 18},
    {"expiry", 10'000, 0.5},
    {"linearizability", 35'000, 12},
    {"listing", 5'000, 1},
    {"no dot twice", 200'000, 0.01},
    {"no loss", 100'000, 0.02},
    {"no lost row", 300'000, 0},
    {"no phantom", 5'000, 0},
    {"no resurrection", 10'000, 0.1},
    {"nothing left", 2'500, 5},
    {"one ring", 5'000, 0},
    {"overwrite", 7'000, 0.1},
    {"reads", 150'000, 0.05},
    {"users", 500, 0.5},
    {"whole values", 1'500, 0.2},
    {"revocation", 500, 0},
    {"pipelines", 2'000, 0},
    {"renames", 500, 0},
    {"queries", 5'000, 0.2},
    {"watches", 2'000, 0.2},
};

struct SeedTotals {
  Coverage coverage;
  std::size_t restored{}, resyncs{};
  std::vector<std::pair<std::uint64_t, Violation>> violations;  ///< with their seeds
};

/// Runs the seeds once for all test cases.
const SeedTotals& totals_of_200_seeds() {
  static const SeedTotals totals = [] {
    SeedTotals sum;
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
      const TrialResult result = run_trial({.seed = seed, .data_model = seed % 2 == 0});
      sum.coverage.add(result.coverage);
      sum.restored += result.restored;
      sum.resyncs += result.resyncs;
      for (const auto& violation : result.violations) sum.violations.emplace_back(seed, violation);
    }
    return sum;
  }();
  return totals;
}

double excused_percent(const Coverage::Count& count) {
  return 100.0 * static_cast<double>(count.all() - count.judged) / static_cast<double>(count.all());
}

}  // namespace

// Most of the ten cases are sloppy writes that were not delivered yet. Their number changes with the seeds' traces.
TEST_CASE("known fault: the backup rule excuses at most 0.1 % of its cases in 200 seeds" * doctest::should_fail()) {
  CHECK(excused_percent(totals_of_200_seeds().coverage.rules.at("backups")) <= 0.1);
}

TEST_CASE("clusters of every size keep their promises under whatever 200 seeds bring") {
  const SeedTotals& totals = totals_of_200_seeds();
  Coverage coverage = totals.coverage;
  for (const auto& found : totals.violations) {
    const std::uint64_t seed = found.first;
    FAIL_CHECK("seed " << seed << ": " << found.second.rule << ": " << found.second.what
                       << "; replay it with: kvsim --seed " << seed
                       << std::string(seed % 2 == 0 ? " --data-model" : ""));
  }
  MESSAGE("\n" << coverage.text());
  CHECK(coverage.rules.size() == std::size(bounds));
  for (const Bound& bound : bounds) {
    const Coverage::Count& count = coverage.rules[bound.rule];
    INFO(std::string(bound.rule));
    CHECK(count.judged >= bound.judged_min);
    CHECK(excused_percent(count) <= bound.excused_percent_max);
  }
  CHECK_MESSAGE(totals.restored > 1000, "hardly any state of a backup was given back");
  CHECK_MESSAGE(totals.resyncs > 10, "hardly any member returned from an exclusion");
}

TEST_CASE("a seed is the same run each time, and another seed is another") {
  const TrialConfig config{.seed = 7, .hosts = 3, .faults_for = 5s};
  const TrialResult first = run_trial(config);
  CHECK(run_trial(config).trace == first.trace);
  CHECK(run_trial({.seed = 8, .hosts = 3, .faults_for = 5s}).trace != first.trace);
}
