#include "ring/skew.hpp"

#include <doctest/doctest.h>

#include <string_view>

using namespace starling;
using namespace starling::ring;

namespace {

/// Returns one member per character, which is its zone or machine; '-' is none.
std::vector<Member> labelled(std::string_view labels, std::string Member::*label) {
  std::vector<Member> members;
  for (const char name : labels) {
    members.push_back({.id = {members.size() + 1}, .zone = {}});
    if (name != '-') (members.back().*label).push_back(name);
  }
  return members;
}

std::size_t held(const std::string& present, const std::string& joining, std::string Member::*label = &Member::zone) {
  return overloaded_joiners(labelled(present, label), labelled(present + joining, label), 3).size();
}

}  // namespace

TEST_CASE("a forgotten, mistyped or lone label overloads a joiner") {
  CHECK(held("aaaaaabbbbbb", "-") == 1);
  CHECK(held("aaaaaabbbbbb", "Bab") == 1);
  CHECK(held("aaaaaabbbbbb", "cc") == 2);
  CHECK(held("aaaaaaaaaaab", "c") == 1);
  CHECK(held("------", "a") == 1);
  CHECK(held("aaaabbbb", "-", &Member::machine) == 1);
}

TEST_CASE("a zone may join as a whole, and a small zone may grow") {
  CHECK(held("aaaaaabbbbbb", "ccc") == 0);
  CHECK(held("aaaaaabbbbbbc", "c") == 0);
  CHECK(held("aaaaaabbbbbbc", "a") == 0);
  CHECK(held("aaaaaabbbbbbc", "c", &Member::machine) == 0);
}

TEST_CASE("usual clusters grow one node at a time") {
  for (const std::string order : {"abcabcabcabcd", "aabbcc", "aaabbb", "abcaaaaaa", "--------"})
    for (std::size_t i = 1; i < order.size(); ++i) {
      CHECK(held(order.substr(0, i), order.substr(i, 1)) == 0);
      CHECK(held(order.substr(0, i), order.substr(i, 1), &Member::machine) == 0);
    }
}

TEST_CASE("neither a weight nor the replacement of an overloaded member holds a join") {
  auto members = labelled("---", &Member::zone);
  members[0].weight = members[1].weight = 100;
  CHECK(overloaded_joiners(std::span(members).first(2), members, 3).empty());

  const auto before = labelled("caaaaaabbbbbb", &Member::zone);
  auto after = labelled("caaaaaabbbbbbc", &Member::zone);
  after.front().standing = Standing::leaving;
  CHECK(overloaded_joiners(before, after, 3).empty());
}

TEST_CASE("the number of partitions follows the expected size") {
  CHECK(partitions_for(1, 3) == 256);
  CHECK(partitions_for(64, 3) == 256);
  CHECK(partitions_for(65, 3) == 512);
  CHECK(partitions_for(100, 5) == 256);
  CHECK(partitions_for(1024, 3) == 4096);
  CHECK(partitions_for(1024, 1) == 4096);
}
