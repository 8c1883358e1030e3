// Former actors cost a context nothing, and every context that a client has saved keeps its meaning.
#include <doctest/doctest.h>

#include "histories/aged_scene.hpp"
#include "histories/histories.hpp"
#include "sim/mutants.hpp"

using namespace starling;
using namespace starling::sim;

TEST_CASE("each history of an aged cluster passes, and fails with its planted bug") {
  for (const PlantedHistory& history : ageing_histories()) {
    INFO(std::string(history.what));
    CHECK(history.live().empty());
    plant(history.bug);
    const auto found = history.live();
    plant(Bug::none);
    CHECK(std::ranges::count(found, history.rule, &Violation::rule) == 1);
  }
}

TEST_CASE("a young cluster has no baseline, and an old one has contexts that are no larger") {
  AgedScene scene;
  for (HostIndex host = 0; host < 3; ++host) scene.write(host, {.value = "v", .w = all_replicas});
  scene.world.run_for(30s);
  CHECK(scene.baselines_created() == 0);
  const std::size_t young = scene.read(0).context.size();
  scene.age(60);
  for (HostIndex host = 0; host < 3; ++host) CHECK(scene.read(host).context.size() <= young);
}

TEST_CASE("restarts and crashes of single nodes add no actor to a cluster without readers") {
  AgedScene scene;
  for (int turn = 0; turn < 6; ++turn) {
    const HostIndex host = scene.owners[0];
    turn % 2 == 0 ? scene.world.host(host).kill() : scene.world.host(host).ask_to_stop();
    scene.world.run_for(10s);
    scene.start(host);
    scene.world.run_for(3s);
    scene.write(host, {.value = "v", .w = all_replicas});
  }
  CHECK(scene.row(scene.owners[0]).context.size() == 1);
}

TEST_CASE("contexts of every age replace what was read with them, after all nodes have restarted") {
  AgedScene scene;
  std::vector<Bytes> contexts;
  Values left;
  for (const char* value : {"a", "b", "c", "d"}) {
    scene.write(0, {.value = value, .w = all_replicas});
    left.insert(value);
    contexts.push_back(scene.read(0).context);
    scene.age(6);
  }
  REQUIRE(scene.baselines_created() >= 3);
  for (HostIndex host = 0; host < 3; ++host) scene.world.host(host).kill();
  scene.heal();
  for (const Bytes& context : contexts) {
    scene.write(1, {.tombstone = true, .context = context});
    left.erase(left.begin());
    CHECK(scene.values(2, all_replicas) == left);
  }
}

TEST_CASE("a node that lacks baselines gets them before it serves") {
  AgedScene scene(4, {.partitions = 1});
  const HostIndex owner = scene.owners[0];
  scene.write(owner, {.value = "old", .w = all_replicas});
  HostIndex late = scene.others[0];
  SUBCASE("because it was down") {
    scene.world.host(late).kill();
    scene.age(80);
    REQUIRE(scene.baselines_created() >= 2);
  }
  SUBCASE("because it was rolled back") {
    late = scene.owners[1];
    const DirectoryCopy young = scene.world.host(late).disk().copy();
    scene.age(12);
    scene.world.host(late).kill();
    scene.world.host(late).disk().restore(young);
  }
  SUBCASE("because it is new") {
    scene.age(12);
    late = scene.world.add_host({World::address_of(0)}).index();
  }
  const Bytes context = scene.read(owner).context;
  scene.start(late);
  scene.write(late, {.value = "new", .context = context});
  CHECK(scene.values(late) == Values{"new"});
}

TEST_CASE("a member that is cut off can read the contexts of the others") {
  AgedScene scene(4, {.partitions = 1});
  const HostIndex away = scene.others[0], owner = scene.owners[0];
  scene.age(6);
  const std::uint64_t before = scene.baselines_created();
  scene.part({away});
  scene.age(12);
  CHECK(scene.baselines_created() == before);
  const Bytes context = scene.read(owner).context;
  CHECK(scene.refusal(away, port::PutRequest{.key = scene.key, .context = context}).code == ErrorCode::unavailable);
  scene.heal();
  scene.world.run_for(12s);
  CHECK(scene.read(owner).context.size() < context.size());
}

TEST_CASE("a context is refused if a rollback has taken its baseline") {
  AgedScene scene;
  const auto young = scene.snapshot();
  scene.age(9);
  const Bytes context = scene.read(0).context;
  scene.roll_back(young);
  const Error error = scene.refusal(0, port::PutRequest{.key = scene.key, .value = "v", .context = context});
  CHECK(error.code == ErrorCode::bad_context);
  CHECK(error.message.contains("rollback"));
}

TEST_CASE("a cluster that has aged under the last release gets its first baseline when the upgrade is finished") {
  node::Config old{.partitions = 1};
  old.speaks = 6;
  AgedScene scene(3, old);
  scene.write(0, {.value = "old", .w = all_replicas});
  scene.age(30);
  const Bytes saved = scene.read(0).context;
  for (HostIndex host = 0; host < 3; ++host) {
    scene.world.host(host).kill();
    scene.world.host(host).pin_newest_release();
    scene.heal();
  }
  scene.world.run_for(30s);
  CHECK(scene.baselines_created() == 0);

  scene.world.ask(0, port::PolicyRequest{{.kind = ring::PolicyChange::Kind::finish_upgrade}});
  scene.world.run_for(30s);
  CHECK(4 * scene.read(0).context.size() < saved.size());
  scene.write(1, {.value = "new", .context = saved});
  CHECK(scene.values(2, all_replicas) == Values{"new"});
}
