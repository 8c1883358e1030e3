#include "ring/homes.hpp"

#include <doctest/doctest.h>

#include "base/random.hpp"

namespace starling::ring {
namespace {

constexpr ClusterId west_site{1}, east_site{2};

Homes random_homes(Random& random) {
  const auto home = [&] {
    return Home{1 + random.below(3), ClusterId{1 + random.below(3)}, random.chance(1, 4), random.below(2)};
  };
  Homes homes{.others = home(), .version_floor = random.below(3)};
  for (const char* bucket : {"", "a", "b"})
    if (random.chance(1, 2)) homes.set(bucket, home());
  return homes;
}

TEST_CASE("homes merge to the same result in any order, and survive their encoding") {
  Random random(1);
  for (int trial = 0; trial < 1000; ++trial) {
    const Homes a = random_homes(random), b = random_homes(random), c = random_homes(random);
    const Homes all = merged(merged(a, b), c);
    REQUIRE(all == merged(merged(c, b), a));
    REQUIRE(all == merged(all, b));
    REQUIRE(decode_homes(encode(all)).value() == all);
  }
}

TEST_CASE("of a handover and its cancellation, only the first takes effect") {
  const Homes stopped{{1, west_site, true}}, cancelled{{2, west_site}}, handed_over{{2, east_site}};
  CHECK_FALSE(ring::apply(cancelled, {handed_over, stopped}));
  CHECK(ring::apply(handed_over, {cancelled, stopped}).value() == handed_over);
  CHECK(ring::apply(handed_over, {handed_over, stopped}).value() == handed_over);
}

TEST_CASE("a failover outranks the handovers and the earlier failover that its site has missed") {
  const Homes known{{1, west_site}};
  Homes moved = known;
  for (int turn = 0; turn < 3; ++turn) moved.others = moved.handover_to(east_site);
  CHECK(known.failover_to(west_site) > moved.others);
  moved.others = moved.failover_to(east_site, 1000);
  moved.others = moved.handover_to(east_site);
  CHECK(known.failover_to(west_site, 2000) > moved.others);
}

TEST_CASE("a site without links writes every bucket, in a new term if it takes one over") {
  const Homes homes{{3, west_site}};
  CHECK(detached(homes, west_site) == Homes{{3}});
  CHECK(detached(homes, east_site) == Homes{{.term = 4, .failovers = 1}});
  CHECK(detached(Homes{{3, west_site, true}}, west_site) == Homes{{4}});
  CHECK(detached(Homes{{4}}, east_site) == Homes{{4}});
  CHECK(detached({}, east_site) == Homes{});
}

TEST_CASE("malformed homes are refused") {
  const Home home{1, west_site};
  CHECK_FALSE(decode_homes(""));
  CHECK_FALSE(decode_homes(encode(Homes{home}) + "x"));
  for (const Homes& homes :
       {Homes{{0, west_site}}, Homes{{home_term_max + 1, west_site}}, Homes{{1, west_site, false, failovers_max + 1}},
        Homes{{}, {{"a", home}}}, Homes{home, {{"a", home}}}, Homes{home, {{Bytes(256, 'a'), {2, east_site}}}}})
    CHECK_FALSE(decode_homes(encode(homes)));
}

}  // namespace
}  // namespace starling::ring
