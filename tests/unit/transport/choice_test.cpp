#include "transport/choice.hpp"

#include <doctest/doctest.h>

namespace starling::connections_tests {

using namespace transport;

namespace {

constexpr NodeId small{1}, great{2};

Candidate of(std::uint64_t generation, NodeId dialler) { return {Generation{generation}, dialler}; }

}  // namespace

TEST_CASE("of two connections made at once both ends keep the one that the smaller id dialled, whichever came first") {
  CHECK(replaces(of(1, small), of(1, great), 10ms));
  CHECK_FALSE(replaces(of(1, great), of(1, small), 10ms));
}

TEST_CASE("a node that dials again has lost the connection that we have") {
  CHECK(replaces(of(1, small), of(1, small), 10ms));
  CHECK(replaces(of(1, great), of(1, great), 10ms));
  CHECK(replaces(of(1, great), of(1, small), 6s));
}

TEST_CASE("a later boot of a node replaces an earlier one, never the other way round") {
  for (const NodeId dialler : {small, great}) {
    CHECK(replaces(of(2, dialler), of(1, small), 1h));
    CHECK_FALSE(replaces(of(1, dialler), of(2, great), 1h));
  }
}

TEST_CASE("only one end of a pair turns the other's dial away, and only while its own is promising") {
  CHECK(prefers_own_dial(small, great, 100ms));
  CHECK_FALSE(prefers_own_dial(great, small, 100ms));
  CHECK_FALSE(prefers_own_dial(small, great, 1s));
}

}  // namespace starling::connections_tests
