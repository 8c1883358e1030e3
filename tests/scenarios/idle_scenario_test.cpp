// What idle links cost, and how soon a silent one is noticed.
#include <doctest/doctest.h>

#include <algorithm>

#include "format/key.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {
namespace {

struct IdleCluster {
  explicit IdleCluster(std::size_t hosts) : world({.seed = 1, .hosts = hosts, .engine = EngineKind::memory}) {
    world.start_all();
    REQUIRE(world.found());
    world.run_for(15s);
  }

  std::uint64_t bytes_per_node(Duration span) {
    std::uint64_t bytes = 0;
    for (HostIndex host = 0; host < world.hosts(); ++host) bytes -= world.network().bytes_sent_by(host);
    world.run_for(span);
    for (HostIndex host = 0; host < world.hosts(); ++host) bytes += world.network().bytes_sent_by(host);
    return bytes / world.hosts();
  }

  bool reports(HostIndex host, std::string_view text) {
    const auto status = std::get<port::StatusReply>(world.ask(host, port::StatusRequest{.ask_members = false}).value());
    return std::ranges::any_of(status.problems, [&](const auto& problem) { return problem.what.contains(text); });
  }

  /// Reads through host 0, enough to use each of its links.
  void read() {
    for (std::size_t i = 0; i < 200; ++i)
      world.host(0).ask(port::GetRequest{.key = *ring::Key::make("", std::to_string(i)), .r = {QuorumLevel::Kind::all}},
                        [](auto) {});
  }

  /// Breaks the link between hosts 0 and 1 in each way, and checks that one of them notices in time.
  void check_noticed(Duration silence_within, Duration lost_large_packets_within, bool reading = false) {
    Duration within = silence_within;
    SUBCASE("both directions") { world.cut(0, 1); }
    SUBCASE("outgoing") { world.network().forget_connections(0, 1); }
    SUBCASE("incoming") { world.network().forget_connections(1, 0); }
    SUBCASE("large packets") {
      world.network().links().narrow(0, 1);
      within = lost_large_packets_within;
    }
    if (reading) read();
    CHECK(world.run_until([&] { return reports(0, "no connection") || reports(1, "no connection"); }, within));
  }

  World world;
};

TEST_CASE("seeds that are other addresses of the members break no connection") {
  IdleCluster cluster(4);
  World& world = cluster.world;
  world.seed_with_aliases();
  world.run_for(2min);
  for (HostIndex host = 0; host < world.hosts(); ++host) CHECK_FALSE(cluster.reports(host, ""));
}

TEST_CASE("idle traffic per node does not grow with the cluster") {
  const std::uint64_t of_ten = IdleCluster(10).bytes_per_node(10s);
  const std::uint64_t of_forty = IdleCluster(40).bytes_per_node(10s);
  CHECK(of_forty < of_ten * 11 / 10);
  CHECK(of_forty < 3 * IdleCluster(3).bytes_per_node(10s));
}

TEST_CASE("five idle nodes notice a silent link within two seconds") { IdleCluster(5).check_noticed(2s, 3s); }

TEST_CASE("25 idle nodes notice a silent link when its turn comes") { IdleCluster(25).check_noticed(4500ms, 8s); }

TEST_CASE("25 nodes notice a silent link within two seconds of a request") {
  IdleCluster(25).check_noticed(2s, 3s, true);
}

TEST_CASE("25 nodes notice a silent link within two seconds if it had a request lately") {
  IdleCluster cluster(25);
  cluster.read();
  cluster.world.run_for(5s);
  cluster.check_noticed(2s, 8s);
}

TEST_CASE("all of 25 nodes hear of a slow disk and of its recovery") {
  IdleCluster cluster(25);
  World& world = cluster.world;
  world.host(4).disk().speed().commit_min = 200ms;
  world.host(24).kill();  // a restart makes every member save its list of peers
  world.host(24).start();
  world.run_for(10s);
  for (HostIndex host = 0; host < 25; ++host) CHECK(cluster.reports(host, "is slow"));
  world.host(4).disk().speed() = {};
  world.run_for(6s);
  for (HostIndex host = 0; host < 25; ++host) CHECK_FALSE(cluster.reports(host, "is slow"));
}

}  // namespace
}  // namespace starling::sim
