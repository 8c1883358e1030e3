#include "backup/core/retention.hpp"

#include <doctest/doctest.h>

#include <ranges>

namespace starling::backup::test {
namespace {

using ChainNames = std::vector<std::string>;

ChainNames surplus(const std::vector<ScheduledBackup>& backups, std::size_t keep) {
  return surplus_chains(group_chains(backups), keep) | std::views::transform(&ScheduledChain::name) |
         std::ranges::to<std::vector>();
}

TEST_CASE("only the names that a schedule gives are its own") {
  const std::string full = scheduled_name("", 1'800'000'000'007);
  CHECK(full == "backup-20270115T080000.007Z");
  CHECK(is_scheduled_name(full));
  CHECK(is_scheduled_name(scheduled_name(full, 0)));
  for (const std::string& other : ChainNames{full + ".tar", full + ".damaged", full + "+", "backup-2027", "x" + full})
    CHECK_FALSE(is_scheduled_name(other));
}

TEST_CASE("chains are ordered by sequence, whatever their names and times") {
  const std::vector<ScheduledBackup> backups{{.name = "z", .sequence = 1, .begun = "2099"},
                                             {.name = "m", .sequence = 2, .begun = "2027"},
                                             {.name = "a", .sequence = 3, .begun = "1970"}};
  CHECK(surplus(backups, 1) == ChainNames{"z", "m"});
  CHECK(surplus(backups, 2) == ChainNames{"z"});
  CHECK(surplus(backups, 3).empty());
  CHECK(surplus({}, 1).empty());
}

TEST_CASE("backups that an earlier release has taken after a downgrade are the newest") {
  std::vector<ScheduledBackup> backups{{.name = "before", .begun = "2025"},
                                       {.name = "upgraded", .sequence = 1, .begun = "2026"},
                                       {.name = "downgraded", .begun = "2027"},
                                       {.name = "wrong clock", .begun = "2099"}};
  place_unnumbered(backups, "2028");
  CHECK(surplus(backups, 1) == ChainNames{"before", "wrong clock", "upgraded"});
}

TEST_CASE("incomplete backups do not displace the last complete one") {
  CHECK(surplus({{.name = "a", .sequence = 1},
                 {.name = "b", .sequence = 2},
                 {.name = "c", .sequence = 3, .incomplete = true},
                 {.name = "d", .sequence = 4, .incomplete = true}},
                1) == ChainNames{"a", "c"});
}

TEST_CASE("backups of earlier releases are older than all others, and ordered by time") {
  CHECK(surplus({{.name = "a", .begun = "2099"}, {.name = "b", .begun = "2026"}, {.name = "c", .sequence = 1}}, 1) ==
        ChainNames{"b", "a"});
}

TEST_CASE("increments follow their bases") {
  const auto chains = group_chains({{.name = "a+1", .base = "a+9"}, {.name = "a+9", .base = "a"}, {.name = "a"}});
  REQUIRE(chains.size() == 1);
  CHECK(chains.front().backups == ChainNames{"a", "a+9", "a+1"});
}

TEST_CASE("an increment belongs to the chain of its base, or without one to that in its name") {
  const auto chains = group_chains({{.name = "a", .sequence = 1},
                                    {.name = "a+2"},
                                    {.name = "b+1", .base = "a", .sequence = 2, .pinned = true},
                                    {.name = "c+1", .base = "c+2"},
                                    {.name = "c+2", .base = "c+1"}});
  REQUIRE(chains.size() == 2);
  CHECK(chains.front().backups == ChainNames{"a", "b+1", "a+2"});
  CHECK(chains.front().pinned);
  CHECK(chains.back().name == "c");
}

TEST_CASE("a damaged chain displaces no other, and goes once enough undamaged ones are newer") {
  std::vector<ScheduledBackup> backups{{.name = "a", .sequence = 1}, {.name = "b", .sequence = 2, .damaged = true}};
  CHECK(surplus(backups, 1).empty());
  backups.push_back({.name = "c", .sequence = 3});
  CHECK(surplus(backups, 2).empty());
  CHECK(surplus(backups, 1) == ChainNames{"a", "b"});
}

}  // namespace
}  // namespace starling::backup::test
