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
    {"backups", 10'000, 0.1},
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
    {"nothing left", 6'000, 7},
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
constexpr Bound site_bounds[] = {
    {"crossing", 30'000, 0.05},   {"sites agree", 1'000, 0}, {"later wins", 2'000, 0.5}, {"homes", 3'000, 3},
    {"copies", 1'000, 0.5},       {"fencing", 50, 15},       {"expiry", 15'000, 1},      {"no lost row", 40'000, 0},
    {"whole values", 1'000, 0.2}, {"change feed", 15, 10},
};

double excused_percent(const Coverage::Count& count) {
  return 100.0 * static_cast<double>(count.all() - count.judged) / static_cast<double>(count.all());
}

void check_bound(Coverage& coverage, const Bound& bound) {
  const Coverage::Count& count = coverage.rules[bound.rule];
  INFO(std::string(bound.rule));
  CHECK(count.judged >= bound.judged_min);
  CHECK(excused_percent(count) <= bound.excused_percent_max);
}

}  // namespace

TEST_CASE("clusters of every size keep their promises under whatever 230 seeds bring") {
  Coverage coverage;
  std::size_t restored = 0, resyncs = 0;
  for (std::uint64_t seed = 1; seed <= 230; ++seed) {
    // Few seeds draw backups, and one long cut with sloppy writes on its other side would decide that rule's share.
    const bool backups = seed > 200;
    const TrialResult result = run_trial({.seed = seed, .backups = backups, .data_model = seed % 2 == 0});
    coverage.add(result.coverage);
    restored += result.restored;
    resyncs += result.resyncs;
    for (const auto& violation : result.violations)
      FAIL_CHECK("seed " << seed << ": " << violation.rule << ": " << violation.what
                         << "; replay it with: kvsim --seed " << seed
                         << std::string(seed % 2 == 0 ? " --data-model" : "") + (backups ? " --backups" : ""));
  }
  MESSAGE("\n" << coverage.text());
  CHECK(coverage.rules.size() == std::size(bounds));
  for (const Bound& bound : bounds) check_bound(coverage, bound);
  CHECK_MESSAGE(restored > 1000, "hardly any state of a backup was given back");
  CHECK_MESSAGE(resyncs > 10, "hardly any member returned from an exclusion");
}

TEST_CASE("linked sites keep their promises, and each of their rules, faults and paths is used") {
  Coverage coverage;
  PathCounts paths;
  std::set<FaultKind> kinds;
  // The bounds are for the first 40 seeds. Few writes follow a failover, so `fencing` needs more: otherwise one run
  // with a wrong clock would decide its share.
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    TrialResult result = run_trial({.seed = seed, .sites = true});
    for (const auto& [path, count] : result.paths) paths[path] += count;
    if (seed > 40) std::erase_if(result.coverage.rules, [](const auto& rule) { return rule.first != "fencing"; });
    coverage.add(result.coverage);
    for (const auto& [kind, count] : result.faults_by_kind)
      if (kind >= FaultKind::site_cut) kinds.insert(kind);
    for (const auto& violation : result.violations)
      FAIL_CHECK(violation.rule << ": " << violation.what << "; replay it with: kvsim --sites --seed " << seed);
  }
  MESSAGE("\n" << coverage.text());
  CHECK(kinds.size() == static_cast<std::size_t>(FaultKind::wrong_answers) + 1 - fault_kinds);
  paths.erase("comparison_outdated");  // a race, which so few seeds may miss
  for (const auto& path : paths) CHECK_MESSAGE(path.second > 0, std::string(path.first));
  // A rollback destroys the writes that had not crossed, so its share follows from the faults that were drawn.
  Coverage::Count& crossing = coverage.rules["crossing"];
  CHECK(excused_percent(crossing) <= 0.1);
  crossing.excused.erase(Exemption::site_rollback);
  for (const Bound& bound : site_bounds) check_bound(coverage, bound);
}

TEST_CASE("a seed is the same run each time, and another seed is another") {
  const TrialConfig config{.seed = 7, .hosts = 3, .faults_for = 5s};
  const TrialResult first = run_trial(config);
  CHECK(run_trial(config).trace == first.trace);
  CHECK(run_trial({.seed = 8, .hosts = 3, .faults_for = 5s}).trace != first.trace);
}
