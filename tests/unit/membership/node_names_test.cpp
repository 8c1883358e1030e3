#include "membership/node_names.hpp"

#include <doctest/doctest.h>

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

}  // namespace starling::membership
