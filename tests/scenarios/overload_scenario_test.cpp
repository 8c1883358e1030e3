// Overloads whose cost does not lie in many small writes: hot keys, large values and replies.
#include <algorithm>

#include "scene.hpp"
#include "sim/open_load.hpp"

namespace starling::sim {
namespace {

struct Overloaded {
  explicit Overloaded(OpenLoad::Config config, EngineKind engine = EngineKind::memory)
      : world({.seed = 1, .hosts = 3, .engine = engine, .node = {}}), load(world, std::move(config)) {
    world.start_all();
    REQUIRE(world.found());
    world.run_for(5s);
    load.config().timeout = 2s;
    load.config().hosts = {0, 1, 2};
  }

  void limit_disks(std::uint64_t rate) {
    for (HostIndex host = 0; host < world.hosts(); ++host) world.host(host).disk().speed().rate = rate;
  }

  /// Writes all keys, and has the further load read them over links with a round trip of 160 ms.
  void read_over_links(std::uint64_t rate) {
    load.offer(load.config().keys, 2s);
    load.drain();
    load.config().reads = true;
    for (HostIndex from = 0; from < world.hosts(); ++from)
      for (HostIndex to = 0; to < world.hosts(); ++to) {
        world.network().links().slow_down(from, to, 80ms);
        world.network().links().limit(from, to, rate);
      }
  }

  /// Offers ten times the capacity. Half of the capacity must succeed, nearly all other requests must be refused as
  /// overloaded, and all must succeed again 5 s after the load has fallen.
  void check_with_capacity(std::uint64_t capacity) {
    constexpr std::uint64_t seconds = 8;
    load.offer(capacity / 3, 3s);
    load.offer(10 * capacity, 6s);
    const Instant from = world.now();
    load.offer(10 * capacity, 1s * seconds);
    const Instant to = world.now();
    load.offer(capacity / 3, 7s);
    load.drain();
    std::uint64_t done = 0, timed_out = 0, failed_later = 0;
    for (const OpenLoad::Write& request : load.writes()) {
      if (request.began >= to + 5s && !request.is_done()) ++failed_later;
      if (request.began < from || request.began >= to) continue;
      if (request.is_done()) ++done;
      if (request.error && request.error->code != ErrorCode::overloaded) ++timed_out;
    }
    CHECK(done >= capacity * seconds / 2);
    CHECK(timed_out <= done / 4);
    CHECK(failed_later == 0);
  }

  World world;
  OpenLoad load;
};

TEST_CASE("overload: hot atomic keys on slow disks refuse writes, although their receipts make each round slower") {
  Overloaded cluster({.value_bytes = 8, .atomic = true, .keys = 4});
  cluster.limit_disks(100'000);
  cluster.check_with_capacity(400);
}

TEST_CASE("overload: a disk that takes a quarter of a second for each value does not count as hung") {
  for (const bool atomic : {false, true}) {
    CAPTURE(atomic);
    Overloaded cluster({.value_bytes = 125'000, .atomic = atomic}, EngineKind::log);
    cluster.limit_disks(500'000);
    cluster.check_with_capacity(4);
  }
}

TEST_CASE("overload: the replies to atomic reads do not flood the links") {
  Overloaded cluster({.value_bytes = 16'000, .atomic = true, .keys = 301});
  cluster.read_over_links(160'000);
  cluster.check_with_capacity(90);  // six links carry ten values each, and a third of the reads needs none
}

TEST_CASE("overload: reads of small values do not flood the links") {
  for (const bool atomic : {false, true}) {
    CAPTURE(atomic);
    Overloaded cluster({.value_bytes = 8, .atomic = atomic, .keys = 1001});
    cluster.read_over_links(30'000);
    cluster.check_with_capacity(atomic ? 500 : 1000);
  }
}

}  // namespace
}  // namespace starling::sim
