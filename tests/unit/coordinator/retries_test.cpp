#include "coordinator/retries.hpp"

#include "world.hpp"

using namespace starling;
using namespace starling::coordinator;
using namespace starling::coordinator::test;

namespace {

constexpr std::uint64_t retry_age_ms = 1000;
const causal::Object current = object({sibling(a2, "one"), sibling(b1, "other")});

Witness lacking(std::vector<storage::UnreceivedActor> unreceived, std::uint64_t remembered_ms = 60'000) {
  return {{.remembered_ms = remembered_ms, .received_ms = 10, .unreceived = std::move(unreceived)}, current.context};
}

bool remember(const std::vector<Witness>& witnesses) { return would_remember(witnesses, 2, current, retry_age_ms); }

}  // namespace

TEST_CASE("replicas that each lack recent writes of another actor remember an attempt together") {
  CHECK(remember({lacking({{a1.actor, 10}}), lacking({{b1.actor, 10}})}));
  CHECK(remember({lacking({{a1.actor, 10}}), lacking({{a1.actor, 2 * retry_age_ms}, {b1.actor, 10}})}));
}

TEST_CASE("no replica vouches for an actor whose recent writes it may lack") {
  const Witness without_a = lacking({{a1.actor, 10}});
  CHECK_FALSE(remember({without_a, without_a}));
  CHECK_FALSE(remember({without_a, lacking({})}));  // an older release names no actors
  CHECK_FALSE(remember({without_a, without_a, lacking({{b1.actor, 10}}, retry_age_ms)}));

  Witness behind = lacking({{b1.actor, 10}});
  behind.context = seen({a1, b1});
  CHECK_FALSE(remember({without_a, behind}));
}
