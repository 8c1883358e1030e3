#include <algorithm>
#include <set>

#include "changing.hpp"
#include "sim/settling.hpp"
#include "sim/world/rings.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

using Kind = port::ChangeRequest::Kind;

struct Placed : Changing {
  explicit Placed(const WorldConfig& config) : Changing(config, many_keys) {
    REQUIRE(all_well(60s));
    for (std::size_t key = 0; key < key_count; ++key) put(0, key);
  }

  void settle() {
    const auto violation = Settling(world, 60s).run();
    REQUIRE_MESSAGE(!violation, violation->what);
  }
  ring::Ring ring() { return newest_ring(world).value(); }
  std::size_t load(HostIndex host) { return ring().partitions_of(world.host(host).id()).size(); }

  /// Returns the problems and warnings of the first node's status.
  std::string status() {
    const auto reply = std::get<port::StatusReply>(world.ask(0, port::StatusRequest{}).value());
    std::string text;
    for (const auto& problem : reply.problems) text += "problem: " + problem.what + "\n";
    for (const auto& warning : reply.warnings) text += "warning: " + warning + "\n";
    return text;
  }

  Host& start_joiner(const std::string& zone, const std::string& machine = "") {
    Host& host = world.add_host({world.host(0).peer()});
    watch(host);
    host.label(zone, machine);
    host.start();
    world.run_for(20s);
    return host;
  }
  void restart(HostIndex host) {
    world.host(host).kill();
    world.host(host).start();
    world.run_for(20s);
  }

  /// Returns the fewest machines that a present or next preference list spans.
  std::size_t machines_spanned() {
    const ring::Ring now = ring();
    std::size_t fewest = now.replicas();
    for (std::uint32_t p = 0; p < now.partitions(); ++p)
      for (const auto list : now.write_lists({static_cast<std::uint16_t>(p)})) {
        std::set<std::size_t> machines;
        for (HostIndex host = 0; host < world.hosts(); ++host)
          if (std::ranges::count(list, world.host(host).id()) != 0) machines.insert(host % world.config().machines);
        fewest = std::min(fewest, machines.size());
      }
    return fewest;
  }
};

}  // namespace

TEST_CASE("replicas stay on different machines through every change, and survive the loss of one") {
  Placed scene({.hosts = 10, .spare = 2, .machines = 4, .node = Scene::small_node()});
  const auto change = [&](Kind kind, const std::vector<HostIndex>& hosts) {
    scene.order(0, kind, hosts);
    CHECK(scene.machines_spanned() == 3);
    scene.settle();
    CHECK(scene.machines_spanned() == 3);
  };
  scene.world.put_to_use(8);
  change(Kind::join, {8});
  scene.world.put_to_use(9);
  change(Kind::replace, {2, 9});
  change(Kind::leave, {4, 5});
  scene.world.retire(3);
  scene.world.retire(7);
  scene.world.run_for(30s);
  for (std::size_t key = 0; key < key_count; ++key) CHECK(scene.get(0, key).outcome == Outcome::done);
  change(Kind::remove, {3, 7});
  scene.check_promises();
}

TEST_CASE("an upgrade reports shared machines, and moves nothing until the operator says so") {
  node::Config older = Scene::small_node();
  older.speaks = ring::Feature::policy.since.protocol - 1;
  Placed scene({.hosts = 6, .machines = 3, .node = older});
  const auto before = scene.ring().parts().present;
  for (HostIndex host = 0; host < 6; ++host) {
    scene.world.host(host).pin_newest_release();
    scene.restart(host);
  }
  CHECK(scene.status().starts_with("warning: several nodes run on machine"));
  scene.world.ask(0, port::PolicyRequest{.change = {.kind = ring::PolicyChange::Kind::finish_upgrade}, .timeout = {}});
  scene.settle();
  CHECK(scene.ring().parts().present == before);
  CHECK(scene.status().contains("several replicas on one machine"));

  SUBCASE("by relabelling") { scene.order(0, Kind::relabel, {}); }
  SUBCASE("by a change of members") { scene.order(0, Kind::leave, {5}); }
  scene.settle();
  CHECK(scene.machines_spanned() == 3);
  CHECK_FALSE(scene.status().contains("on one machine"));
  for (std::size_t key = 0; key < key_count; ++key) CHECK(scene.get(0, key).outcome == Outcome::done);
  scene.check_promises();
}

TEST_CASE("a join that would put a machine into two zones is held") {
  Placed scene({.hosts = 3, .zones = 3, .machines = 3, .node = Scene::small_node()});
  scene.start_joiner("z1", "m0");
  scene.start_joiner("z0", "m0");
  CHECK(scene.status().contains("is held: the nodes of machine 'm0' differ in node.zone"));
  CHECK(scene.load(3) == 0);
  CHECK(scene.load(4) == 8);
}

TEST_CASE("an automatic join into a zone of its own is held") {
  Placed scene({.hosts = 6, .zones = 2, .node = Scene::small_node()});
  Host& lone = scene.start_joiner("z2");
  CHECK(scene.load(6) == 0);
  CHECK(lone.noticed(port::NoticeKind::join_refused) == 1);
  CHECK(scene.status().contains("problem: the join of node 'n6' (zone 'z2') is held: it would get 16 of 16"));
  CHECK(scene.asked(0, Kind::join, {6}).contains("--allow-skew"));
  CHECK(scene.asked(0, Kind::replace, {5, 6}).contains("--allow-skew"));

  SUBCASE("while other nodes join") {
    scene.start_joiner("z0");
    CHECK(scene.load(6) == 0);
    CHECK(scene.load(7) > 0);
  }
  SUBCASE("until its zone is corrected") {
    lone.label("z1", "");
    scene.restart(6);
    CHECK(scene.load(6) > 0);
  }
  SUBCASE("until its zone has more nodes; a leave that skews the load is reported") {
    scene.start_joiner("z2");
    CHECK(scene.load(6) == 8);
    scene.order(0, Kind::leave, {7});
    CHECK(scene.status().contains("problem: the load is skewed: node 'n6'"));
  }
}
