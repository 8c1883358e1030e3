#include "membership/node_names.hpp"

#include <doctest/doctest.h>

#include "support/lone_member.hpp"

namespace starling::membership {

TEST_CASE("a node is found by its host name if that is unambiguous") {
  const std::vector<Named> known{{{1}, "db-1-4701", {}}, {{2}, "db-2.example.org-4701", {}},
                                 {{3}, "db-3-4701", {}}, {{4}, "db-3-4711", {}},
                                 {{5}, "db-5-4701", {}}, {{6}, "db-5", {}}};
  const auto lookup = [&](const char* text) { return find_node({.words = text}, known); };
  CHECK(lookup("db-1").value() == NodeId{1});
  CHECK(lookup("db-2").value() == NodeId{2});
  CHECK(lookup("db-2.example.org").value() == NodeId{2});
  CHECK(lookup("db-5").value() == NodeId{6});
  REQUIRE_FALSE(lookup("db-3"));
  CHECK(lookup("db-3").error().code == ErrorCode::invalid);
  CHECK_FALSE(lookup("db"));
}

TEST_CASE("a member of the ring of which nothing was heard is found by its id") {
  test::LoneMember member(0);
  member.room.on_ring(Epoch{2}, {test::LoneMember::us(), NodeId{7}}, member.out);
  CHECK(find_node({.words = to_string(NodeId{7})}, everybody(member.room, {})).value() == NodeId{7});
}

}  // namespace starling::membership
