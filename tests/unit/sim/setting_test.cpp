#include "sim/setting.hpp"

#include <doctest/doctest.h>

#include <map>

using namespace starling;
using namespace starling::sim;

TEST_CASE("where the ring changes some transfers and repairs are slow, some clients are loyal") {
  int slow_transfers = 0, slow_repairs = 0, loyal = 0;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const Setting setting(seed, 5, RingChanges::always);
    slow_transfers += setting.node.transfer.rate < 100'000 ? 1 : 0;
    slow_repairs += setting.node.repair.interval > 10s ? 1 : 0;
    loyal += setting.loyal_percent > 0 ? 1 : 0;
  }
  for (const int some : {slow_transfers, slow_repairs, loyal}) {
    CHECK(some > 10);
    CHECK(some < 90);
  }
}

TEST_CASE("the seed draws 1 to 7 nodes, most often 3") {
  std::map<std::size_t, int> seeds;
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) ++seeds[Setting(seed, {}, RingChanges::by_seed).hosts];
  CHECK(seeds.size() == 7);
  CHECK(seeds.begin()->first == 1);
  CHECK(seeds[3] > 400);
}

TEST_CASE("a size that is asked for holds") {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    const Setting setting(seed, 5, RingChanges::never);
    CHECK_FALSE(setting.ring_changes);
    CHECK(setting.hosts == 5);
  }
}
