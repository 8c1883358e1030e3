#include "sim/model/fault_spec.hpp"

#include <doctest/doctest.h>

#include "sim/faults/faults.hpp"
#include "sim/trial.hpp"

namespace starling::sim {
namespace {

std::vector<FaultSpec> through_text(std::vector<FaultSpec> specs) {
  for (FaultSpec& spec : specs) spec = parse_fault_spec(to_text(spec)).value();
  return specs;
}

std::string scenario_error(const char* fault) {
  const TrialResult result = run_trial({.hosts = 3,
                                        .faults_for = 1s,
                                        .ring_changes = RingChanges::never,
                                        .faults = std::vector{parse_fault_spec(fault).value()}});
  return !result.violations.empty() && result.violations[0].rule == "scenario" ? result.violations[0].what : "";
}

TEST_CASE("every kind of fault is built again from its text") {
  const Terrain terrain{
      .hosts = 5, .spare = 5, .forgetful = 2, .reserves = {6, 7}, .leavers = {2, 3}, .changes_replica_count = true};
  const Instant start{1s};
  std::set<FaultKind> kinds;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    Random random(seed);
    for (const Fault& drawn : draw_faults(random, terrain, start, 80s)) {
      const FaultSpec spec = spec_of(drawn, start);
      CHECK(spec_of(build_fault(through_text({spec})[0], terrain, start).value(), start) == spec);
      kinds.insert(spec.kind);
    }
  }
  CHECK(kinds.size() == fault_kinds);
}

TEST_CASE("the text of a seed's faults gives its trace, and other schedules give other traces with the same faults") {
  for (const bool sites : {false, true}) {
    TrialConfig config{.seed = 12, .faults_for = 2s, .sites = sites};
    const std::uint64_t trace = run_trial(config).trace;
    const std::vector<FaultSpec> drawn = fault_specs_of(config);
    REQUIRE(drawn.size() > 1);
    config.faults = through_text(drawn);
    CHECK(run_trial(config).trace == trace);
    config.schedule = 1;
    CHECK(run_trial(config).trace != trace);
    CHECK(fault_specs_of(config) == drawn);
    config.faults->pop_back();
    CHECK(fault_specs_of(config).size() == drawn.size() - 1);
  }
}

TEST_CASE("a fault that cannot be built as it is described fails the run") {
  CHECK(scenario_error("kill 0 1 0.1 0.5") == "");
  CHECK(scenario_error("kill 0 1 0.1 0.5: n1 is killed; then n1 starts") == "");
  CHECK(scenario_error("kill 0 2 0.1 0.5: n1 is killed; then n1 starts").contains("would be 'n2 is killed"));
  CHECK(scenario_error("kill 0 1 30 31").contains("begins after"));
  for (const char* fault : {"kill 0 3 0.1 0.5", "kill 1 0 0.1 0.5", "kill 0 1 0.1 0.5 7", "full_disk 0 1 0.1 0.5",
                            "full_disk 0 1 0.1 0.5 2", "join 0 1 0.1 0.5 0", "site_loss 0 1 0.1 0.5"})
    CHECK_MESSAGE(scenario_error(fault).contains("cannot happen"), std::string(fault));
}

TEST_CASE("malformed faults are refused") {
  for (const char* text : {"", "kill", "kil 0 1 0.1 0.5", "kill 0 1 0.5 0.1", "kill 0 1 -1 1", "kill 0 1 0 1e99",
                           "kill 0 1 0.1 0.5 x", "kill 0 n1 0.1 0.5"})
    CHECK_MESSAGE(!parse_fault_spec(text), std::string(text));
}

}  // namespace
}  // namespace starling::sim
