#include "scene.hpp"

namespace starling::sim {
namespace {

struct FiveDisks : Scene {
  FiveDisks() : Scene(1, 5, many_keys) {
    world.network().weather().late_per_mille = 0;  // only disks cause latency spikes
    REQUIRE(all_well(20s));
  }

  /// Reads and writes the keys through all nodes for `length`. Returns the longest round, in simulated time.
  Duration slowest_round(Duration length) {
    Duration slowest{};
    const Instant end = world.now() + length;
    for (std::size_t round = 0; world.now() < end; ++round) {
      const std::size_t host = round % 5, key = round / 3 % key_count;
      const Op read = get(host, key);
      const Op write = done(clients.put(0, host, key, Op::Strength::majority, false));
      const bool succeeded = read.outcome == Outcome::done && write.outcome == Outcome::done;
      const Duration took = (read.ended - read.began) + (write.ended - write.began);
      slowest = std::max(slowest, succeeded ? took : Duration::max());
      world.run_for(30ms);
    }
    return slowest;
  }

  /// Returns the status lines about slow disks, of all nodes.
  std::vector<std::string> warnings() {
    std::vector<std::string> found;
    for (HostIndex host = 0; host < 5; ++host) {
      const auto status = std::get<port::StatusReply>(world.ask(host, port::StatusRequest{}).value());
      for (const port::Problem& problem : status.problems)
        if (problem.what.contains("is slow")) found.push_back(problem.what);
    }
    return found;
  }
};

TEST_CASE_FIXTURE(FiveDisks,
                  "slow disk: requests avoid it within five seconds, and status names it until it recovers") {
  DiskSpeed slow{.commit_min = 1500ms};
  SUBCASE("1.5 s a commit") {}
  SUBCASE("50 ms a commit") { slow.commit_min = 50ms; }
  SUBCASE("some commits are slow") { slow = {.slow_per_mille = 500, .slow_max = 600ms}; }
  SUBCASE("puts are sent before their sync") { send_before_sync(); }
  const Duration healthy = slowest_round(3s);
  REQUIRE(healthy < 15ms);

  world.host(4).disk().speed() = slow;
  slowest_round(5s);
  CHECK(slowest_round(5s) <= 3 * healthy);
  CHECK(warnings().size() == 5);
  for (const std::string& warning : warnings()) CHECK(warning.starts_with("the disk of node 'n4'"));

  world.host(4).disk().speed() = {};
  world.run_for(10s);
  CHECK(warnings().empty());
  check_replicas(key_count);
}

TEST_CASE_FIXTURE(FiveDisks, "slow disk: requests avoid a disk that hangs") {
  const Duration healthy = slowest_round(3s);
  world.host(4).disk().stall(1min);
  slowest_round(5s);
  CHECK(slowest_round(5s) <= 3 * healthy);
  check_promises();
}

TEST_CASE_FIXTURE(FiveDisks, "slow disk: no false alarm") {
  SUBCASE("all disks are equally slow") {
    for (HostIndex host = 0; host < 5; ++host) world.host(host).disk().speed().commit_min = 40ms;
  }
  SUBCASE("one commit is slow") { world.host(4).disk().stall(900ms); }
  for (int second = 0; second < 6; ++second) {
    slowest_round(1s);
    CHECK(warnings().empty());
  }
}

}  // namespace
}  // namespace starling::sim
