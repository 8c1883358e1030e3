// The rules of a reconcile step, one situation at a time. `kvsim --scaling` combines them with faults.
#include <fmt/format.h>

#include "scene.hpp"
#include "sim/workloads/open_load.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {
namespace {

/// Running nodes that are in no cluster yet, and have each other as seeds.
struct Fleet {
  using State = port::ReconcileReply::State;
  using Hosts = std::vector<HostIndex>;

  explicit Fleet(std::size_t hosts, std::size_t zones = 0, node::Config node = Scene::small_node())
      : world({.hosts = hosts, .zones = zones, .engine = EngineKind::memory, .node = std::move(node)}) {
    for (HostIndex host = 0; host < hosts; ++host)
      for (HostIndex seed = 0; seed < hosts; ++seed) world.host(host).config().seeds.push_back(World::address_of(seed));
    world.start_all();
  }

  port::ReconcileReply step(const Hosts& wanted, HostIndex at = 0) {
    port::ChangeRequest request = options;
    for (const HostIndex host : wanted) request.nodes.push_back({fmt::format("n{}", host), {}});
    return std::get<port::ReconcileReply>(world.ask(at, request).value());
  }
  /// Repeats the step until it is done, or for half a minute.
  port::ReconcileReply repeat(const Hosts& wanted, HostIndex at = 0) {
    for (int steps = 0; steps < 40 && step(wanted, at).state != State::reconciled; ++steps) world.run_for(700ms);
    return step(wanted, at);
  }
  void reach(const Hosts& wanted) {
    const port::ReconcileReply reply = repeat(wanted);
    REQUIRE_MESSAGE((reply.state == State::reconciled), reply.message);
  }
  void restart(HostIndex host) {
    world.host(host).kill();
    world.host(host).start();
    world.run_for(5s);
  }
  std::size_t members() { return newest_ring(world) ? newest_ring(world)->members().size() : 0; }
  std::string first_advice(HostIndex at) {
    const auto problems = std::get<port::StatusReply>(world.ask(at, port::StatusRequest{}).value()).problems;
    return problems.empty() ? "" : problems.front().advice;
  }

  World world;
  port::ChangeRequest options{.kind = port::ChangeRequest::Kind::reconcile, .init = true};
};

TEST_CASE("reconcile: it creates a cluster only if asked to, and if every seed is known to be in none") {
  Fleet fleet(4);
  SUBCASE("not asked") { fleet.options.init = false; }
  SUBCASE("a dry run") { fleet.options.dry_run = true; }
  SUBCASE("a wanted node is down") { fleet.world.host(2).kill(); }
  SUBCASE("another seed is down") { fleet.world.host(3).kill(); }
  CHECK_FALSE(fleet.repeat({0, 1, 2}).member);
  CHECK(fleet.members() == 0);
  fleet.options.init = true;
  fleet.options.dry_run = false;
  fleet.world.start_all();
  fleet.reach({0, 1, 2});
  CHECK(fleet.members() == 3);
  CHECK(fleet.step({0, 1, 2}, 3).handed_over);
}

TEST_CASE("reconcile: a cluster grows and shrinks again while writes overload its links") {
  Fleet fleet(5, 0, {});
  fleet.reach({0, 1, 2});
  for (HostIndex from = 0; from < 5; ++from)
    for (HostIndex to = 0; to < 5; ++to) fleet.world.network().links().limit(from, to, to == 2 ? 100'000 : 200'000);
  OpenLoad load(fleet.world, {.hosts = {0, 1, 2}, .value_bytes = 8000, .timeout = 2s, .mixed = true, .keys = 301});
  for (const Fleet::Hosts& wanted : {Fleet::Hosts{0, 1, 2, 3, 4}, Fleet::Hosts{0, 1, 2}}) {
    const Instant began = fleet.world.now();
    port::ReconcileReply reply;
    do {
      load.offer(400, 3s);
      reply = fleet.step(wanted);
    } while (reply.state != Fleet::State::reconciled && fleet.world.now() < began + 3min);
    REQUIRE_MESSAGE((reply.state == Fleet::State::reconciled), reply.message);
  }
  CHECK_FALSE(std::ranges::all_of(load.requests(), &OpenLoad::Request::is_done));
}

TEST_CASE("reconcile: a node that restarted during a failed founding asks to join afterwards") {
  Fleet fleet(4);
  bool has_voted = false;
  fleet.world.host(0).misses = [&](const wire::Message& message) {
    has_voted |= std::holds_alternative<wire::FoundingVote>(message);
    return std::holds_alternative<wire::FoundingVote>(message);
  };
  for (; !has_voted; fleet.world.run_for(700ms)) fleet.step({0, 1, 2, 3});
  fleet.restart(3);
  fleet.world.host(0).misses = nullptr;
  fleet.reach({0, 1, 2});
  fleet.reach({0, 1, 2, 3});
}

TEST_CASE("reconcile: nobody leaves for a misspelt name, or if keys would lose a replica or a zone") {
  Fleet fleet(4, 3);
  fleet.reach({0, 1, 2, 3});
  const Epoch before = newest_ring(fleet.world)->epoch();
  CHECK(fleet.repeat({0, 1, 2, 33}).message.contains("'n33'"));
  CHECK(fleet.repeat({0, 1, 2, 2}).message.contains("twice"));
  CHECK(fleet.repeat({0, 1}).message.contains("cluster replicas 2"));
  CHECK(fleet.repeat({0, 1, 3}).message.contains("fewer zones"));
  fleet.options.keep_surplus = true;
  fleet.reach({0, 1, 2});
  fleet.options.keep_surplus = false;
  fleet.options.dry_run = true;
  CHECK(fleet.repeat({0, 1, 2}).message.contains("would decommission n3"));
  CHECK(newest_ring(fleet.world)->epoch() == before);
}

TEST_CASE("reconcile: a surplus member that is down stays, and the status says how to undo that") {
  Fleet fleet(5);
  fleet.reach({0, 1, 2, 3, 4});
  fleet.world.host(4).kill();
  fleet.world.run_for(10s);
  CHECK((fleet.repeat({0, 1, 2}).state == Fleet::State::blocked));
  CHECK(newest_ring(fleet.world)->find(fleet.world.host(4).id()) != nullptr);
  CHECK(fleet.first_advice(0).contains("scale back up"));
  fleet.world.host(4).start();
  fleet.reach({0, 1, 2});
  CHECK(fleet.members() == 3);
  CHECK(fleet.first_advice(0) == "");
}

TEST_CASE("reconcile: a member that is cut off does not call its outdated ring reconciled") {
  Fleet fleet(4);
  fleet.reach({0, 1, 2});
  for (const HostIndex other : {0, 1, 3}) fleet.world.cut(2, other);
  CHECK(fleet.step({0, 1, 2}, 2).message.contains("majority"));
}

TEST_CASE("reconcile: a node with its machine's name stands for the machine, unless its neighbours are listed") {
  Fleet fleet(5);
  for (const HostIndex host : {2, 3, 4}) {
    fleet.world.host(host).label("", "n2");
    fleet.restart(host);
  }
  fleet.reach({0, 1, 2});
  CHECK(fleet.members() == 5);
  fleet.reach({0, 1, 2, 3});
  CHECK(fleet.members() == 4);
}

TEST_CASE("machines: the change and the status warn when only two machines are left") {
  Fleet fleet(6);
  for (HostIndex host = 0; host < 6; ++host) {
    fleet.world.host(host).label("", fmt::format("m{}", host / 2));
    fleet.restart(host);
  }
  fleet.reach({0, 1, 2, 3, 4, 5});
  const auto warns = [](const auto& reply, std::string_view words) {
    return std::ranges::any_of(reply.warnings, [&](const std::string& warning) { return warning.contains(words); });
  };
  const auto status = [&] { return std::get<port::StatusReply>(fleet.world.ask(0, port::StatusRequest{}).value()); };
  CHECK_FALSE(warns(status(), "the loss of machine"));
  CHECK(status().failures_tolerated == 1);
  const port::ReconcileReply refused = fleet.repeat({0, 1, 2, 3});
  CHECK((refused.state == Fleet::State::blocked));
  CHECK(refused.message.contains("keys would be on fewer machines"));
  const port::ChangeRequest five{.kind = port::ChangeRequest::Kind::replicas, .dry_run = true, .replicas = 5};
  CHECK(warns(std::get<port::ChangeReply>(fleet.world.ask(0, five).value()), "fewer than 5 machines"));
  const port::ChangeRequest leave{.kind = port::ChangeRequest::Kind::leave, .nodes = {{"m2", {}}}};
  CHECK(warns(std::get<port::ChangeReply>(fleet.world.ask(0, leave).value()), "fewer than 3 machines"));
  fleet.reach({0, 1, 2, 3});
  CHECK(warns(status(), "the loss of machine 'm0'"));
  CHECK(fleet.step({0, 1, 2, 3}).message.contains("the loss of machine 'm0'"));
  CHECK(status().failures_tolerated == 0);
  CHECK(fleet.step({0, 1, 2}).message.contains("decommission n3. Warning: the loss of machine 'm0'"));
}

TEST_CASE("machines: a host name that fits one node means only that node, or the nodes of its node.count") {
  Fleet fleet(5);
  std::size_t staying = 4;
  SUBCASE("a node with a name of its own") {}
  SUBCASE("node.count") {
    fleet.world.host(4).config().name = "db-4701.2";
    staying = 3;
  }
  fleet.world.host(3).config().name = "db-4701";
  for (const HostIndex host : {3, 4}) {
    fleet.world.host(host).label("", "db");
    fleet.restart(host);
  }
  REQUIRE(fleet.world.found());
  fleet.world.run_for(5s);
  fleet.world.ask(0, port::ChangeRequest{.kind = port::ChangeRequest::Kind::leave, .nodes = {{"db", {}}}});
  fleet.world.run_for(30s);
  CHECK(fleet.members() == staying);
}

TEST_CASE("reconcile: nodes that have moved to one machine stop sharing keys") {
  Fleet fleet(4);
  fleet.reach({0, 1, 2, 3});
  for (const HostIndex host : {2, 3}) {
    fleet.world.host(host).label("", "shared");
    fleet.restart(host);
  }
  fleet.reach({0, 1, 2, 3});
  const ring::Ring ring = newest_ring(fleet.world).value();
  for (const PartitionId partition : ring.partitions_of(fleet.world.host(2).id()))
    CHECK_FALSE(ring.owns(fleet.world.host(3).id(), partition));
}

TEST_CASE("installations: an empty node takes over only in its own") {
  Fleet fleet(3);
  fleet.reach({0, 1, 2});
  Host& host = fleet.world.host(2);
  host.kill();
  host.disk().wipe();
  host.config().init = node::InitMode::automatic;
  host.config().installation = "next";
  host.start();
  fleet.world.run_for(30s);
  CHECK(newest_ring(fleet.world)->find(host.id()) == nullptr);
  CHECK(fleet.first_advice(2).contains("cluster.installation"));
  host.config().installation.clear();
  fleet.restart(2);
  fleet.reach({0, 1, 2});
  CHECK(newest_ring(fleet.world)->find(host.id()) != nullptr);
}

TEST_CASE("installations: nodes of two cannot found one cluster") {
  Fleet fleet(3);
  fleet.world.host(2).config().installation = "other";
  fleet.restart(2);
  CHECK_FALSE(fleet.world.found());
  CHECK_FALSE(fleet.repeat({0, 1, 2}).member);
}

}  // namespace
}  // namespace starling::sim
