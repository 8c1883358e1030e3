#include "kvcli/output/member_words.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace starling;

TEST_CASE("members are listed by their names, and numbers in these by their size") {
  std::vector<api::Member> members;
  for (const char* name : {"node10", "node9", "db-2", "", "node1", "db-10"}) members.push_back({.name = name});
  std::ranges::sort(members, cli::comes_before);
  std::vector<std::string> names;
  for (const api::Member& member : members) names.push_back(member.name);
  CHECK(names == std::vector<std::string>{"", "db-2", "db-10", "node1", "node9", "node10"});
}
