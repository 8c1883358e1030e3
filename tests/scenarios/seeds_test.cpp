#include <doctest/doctest.h>

#include "sim/trial.hpp"

using namespace starling;
using namespace starling::sim;

TEST_CASE("clusters of five keep their promises under whatever 200 seeds bring") {
  std::size_t judged = 0;
  std::size_t linearized = 0;
  std::size_t restored = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    const TrialResult result = run_trial({.seed = seed, .hosts = 5});
    judged += result.judged;
    linearized += result.linearized;
    restored += result.restored;
    for (const auto& violation : result.violations)
      FAIL_CHECK("seed " << seed << ": " << violation.rule << ": " << violation.what
                         << "; replay it with: kvsim --seed " << seed << " --nodes 5");
  }
  CHECK_MESSAGE(judged > 0, "no request was possible for certain: the rule of availability is blind");
  CHECK_MESSAGE(linearized > 5000, "hardly any answer about an atomic key was judged");
  CHECK_MESSAGE(restored > 1000, "hardly any state of a backup was given back");
}

TEST_CASE("a seed is the same run each time, and another seed is another") {
  const TrialConfig config{.seed = 7, .hosts = 3, .faults_for = 5s};
  const TrialResult first = run_trial(config);
  CHECK(run_trial(config).trace == first.trace);
  CHECK(run_trial({.seed = 8, .hosts = 3, .faults_for = 5s}).trace != first.trace);
}
