// The simulator's checks are trusted because each of these bugs, planted in the core, is found.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "histories/histories.hpp"
#include "sim/apart.hpp"
#include "sim/mutants.hpp"
#include "sim/pressure.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

constexpr std::uint64_t seeds = 500;

/// Seeds that have found a bug. The search for it begins there, and goes on through all others: a change of the core
/// moves where bugs show. For a bug that is not here it begins at 1.
constexpr auto found_by = std::to_array<std::pair<Bug, std::uint64_t>>({
    {Bug::actor_reused, 53},              {Bug::digest_over_values, 110},       {Bug::tombstone_dropped, 488},
    {Bug::uncovered_row_current, 484},    {Bug::batch_not_undone, 30},          {Bug::digest_outdated, 143},
    {Bug::generation_not_saved, 24},      {Bug::tombstone_counted, 7},          {Bug::reaped_without_proof, 9},
    {Bug::full_disk_not_started, 12},     {Bug::acknowledged_early, 114},       {Bug::seen_joined_before_rows, 9},
    {Bug::not_found_without_context, 9},  {Bug::read_by_one_fewer, 4},          {Bug::write_by_one_fewer, 27},
    {Bug::mismatch_ignored, 4},           {Bug::forwarded_twice, 111},           {Bug::doubt_called_refusal, 6},
    {Bug::suspicion_not_refuted, 4},      {Bug::copy_not_noticed, 406},          {Bug::dead_forgotten, 42},
    {Bug::stale_policy_trusted, 403},     {Bug::expired_shown, 5},              {Bug::expired_not_hashed, 5},
    {Bug::expiry_covers_siblings, 5},     {Bug::touch_hits_other_values, 29},   {Bug::loser_shown, 42},
    {Bug::silent_link_kept, 279},         {Bug::removed_admin_trusted, 129},    {Bug::users_never_stale, 59},
});

std::uint64_t first_seed(Bug bug) {
  const auto found = std::ranges::find(found_by, bug, &std::pair<Bug, std::uint64_t>::first);
  return found == found_by.end() ? 1 : found->second;
}

/// With the bug, in a process of its own.
template <class Run>
Finding run_with(Bug bug, const Run& run) {
  plant(bug);
  Finding finding = run_apart(run);
  plant(Bug::none);
  return finding;
}

void tell(const Mutant& mutant, const std::string& how) {
  fmt::print("{:28} {}\n", mutant.name, how);
  std::fflush(stdout);
}

void hunt_by_seeds(const Mutant& mutant) {
  const std::uint64_t first = first_seed(mutant.bug);
  // The model is twice as fast, but has no files to damage.
  const EngineKind engine = mutant.bug == Bug::uncovered_row_current ? EngineKind::log : EngineKind::memory;
  for (std::uint64_t tried = 0; tried < seeds; ++tried) {
    const TrialConfig trial{.seed = (first - 1 + tried) % seeds + 1, .engine = engine, .collections = false};
    const Finding finding = run_with(mutant.bug, trial);
    if (finding.clean()) continue;
    CHECK_MESSAGE(run_apart(trial).clean(), "seed " << trial.seed << " without a bug");
    const std::string after = tried == 0 ? "" : fmt::format(" (sought from seed {} on)", first);
    return tell(mutant, fmt::format("seed {:3}: {}{}", trial.seed, finding.rules.front(), after));
  }
  FAIL_CHECK(mutant.name << " is not found by any seed");
}

void live_through_history(const Mutant& mutant) {
  const auto history = history_of(mutant.bug);
  REQUIRE_MESSAGE(history, mutant.name << " has no history");
  const Finding without = run_apart(history->live);
  CHECK_MESSAGE(without.clean(), mutant.name << ": its history without a bug: " << without.last_words);
  const Finding finding = run_with(mutant.bug, history->live);
  CHECK_MESSAGE(std::ranges::find(finding.rules, history->rule) != finding.rules.end(), mutant.name);
  tell(mutant, fmt::format("{}: {}", history->rule, history->what));
}

}  // namespace

TEST_CASE("every planted bug that drawn lives meet is caught by a seed") {
  for (const Mutant& mutant : mutants())
    if (!mutant.needs_history) hunt_by_seeds(mutant);
}

TEST_CASE("every other planted bug is caught by a history that leads up to it") {
  for (const Mutant& mutant : mutants())
    if (mutant.needs_history) SUBCASE(std::string(mutant.name).c_str()) live_through_history(mutant);
}

TEST_CASE("a second user is served when cold reads on long links begin to exceed the disks' rate") {
  CHECK(run_under_pressure({.seed = 1900000020036}).violations.empty());
}

TEST_CASE("small reads beyond the links' rate are refused early with any seed") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    const std::vector<Violation> violations = small_reads(seed);
    CHECK_MESSAGE(violations.empty(), "seed " << seed << ": " << (violations.empty() ? "" : violations.front().what));
  }
}
