// Garbage goes while a member is down, and nothing comes back with it.
#include <doctest/doctest.h>

#include "histories/exclusion_scene.hpp"
#include "histories/histories.hpp"
#include "sim/mutants.hpp"
#include "sim/world/keys.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

void check_nothing_is_back(ExclusionScene& scene) {
  scene.world.run_for(60s);
  for (HostIndex host = 0; host < scene.world.hosts(); ++host) {
    if (!scene.world.host(host).ready()) continue;
    CHECK(scene.values(host, one_replica).empty());
    CHECK(scene.demand_atomic(host, "").empty());
  }
  CHECK(scene.ledger.violations().empty());
}

}  // namespace

TEST_CASE("each history of an exclusion passes, and fails with its planted bug") {
  for (const PlantedHistory& history : exclusion_histories()) {
    INFO(std::string(history.what));
    CHECK(history.live().empty());
    plant(history.bug);
    const auto found = history.live();
    plant(Bug::none);
    CHECK(std::ranges::count(found, history.rule, &Violation::rule) == 1);
  }
}

TEST_CASE("a member that was only cut off, and has never restarted, lifts its fence") {
  ExclusionScene scene;
  scene.part({scene.absent});
  scene.world.run_for(15s);
  scene.reclaim();
  scene.world.heal();
  scene.bring_back(scene.absent);
}

TEST_CASE("after three hours of an outage, expiring keys leave nothing behind without any command") {
  ExclusionScene scene;
  const auto write_sessions = [&](int first) {
    for (int number = first; number < first + 20; ++number) {
      const std::string name = std::to_string(number);
      scene.ask<port::PutReply>(scene.a,
                                port::PutRequest{.key = *ring::Key::make("", name), .value = "v", .ttl_ms = 5000});
      scene.ask<port::AtomicReply>(
          scene.a, scene.atomic({.kind = ExclusionScene::Atomic::Kind::put, .value = "v", .ttl_ms = 5000}, name));
    }
  };
  write_sessions(0);
  scene.world.retire(scene.absent);
  scene.world.run_for(179min);
  CHECK(scene.entries(scene.a) >= 40);
  scene.world.run_for(2min);
  write_sessions(100);
  scene.world.run_for(15min);
  CHECK(scene.entries(scene.a) + scene.entries(scene.b) == 0);
  scene.bring_back(scene.absent);
  CHECK(scene.entries(scene.absent) == 0);
}

TEST_CASE("a write that only the excluded member holds survives, beside a value that was reaped") {
  ExclusionScene scene;
  scene.write(scene.a, {.value = "deleted", .w = all_replicas});
  scene.set(scene.absent, "untouched");
  scene.write_alone(scene.absent, {.value = "only here"});
  scene.world.retire(scene.absent);
  scene.world.start_all();
  scene.world.run_for(30s);
  scene.write(scene.a, {.tombstone = true, .context = scene.read(scene.a).context});
  scene.reclaim();
  REQUIRE(scene.row(scene.a).siblings.empty());
  scene.bring_back(scene.absent);
  scene.world.run_for(30s);
  for (const HostIndex host : scene.owners) {
    CHECK(scene.values(host, one_replica) == Values{"only here"});
    CHECK(scene.entries(host) == 2);
  }
  CHECK(scene.demand_atomic(scene.absent, "untouched").empty());
}

TEST_CASE("nothing comes back with an excluded member") {
  ExclusionScene scene(4);
  scene.reclaim_behind_its_back();
  Host& absent = scene.world.host(scene.absent);
  SUBCASE("that returns while another replica is down") { scene.world.retire(scene.b); }
  SUBCASE("that returns to a snapshot right after its resync") {
    const DirectoryCopy snapshot = absent.disk().copy();
    scene.bring_back(scene.absent);
    absent.kill();
    absent.disk().restore(snapshot);
  }
  SUBCASE("that starts together with all others") {
    for (HostIndex host = 0; host < 4; ++host) scene.world.host(host).kill();
    scene.world.start_all();
  }
  SUBCASE("that was removed") {
    scene.order(scene.a, ExclusionScene::Kind::remove, {scene.absent});
    scene.world.run_for(30s);
    REQUIRE(scene.moves.ring_of(scene.a)->members().size() == 3);
  }
  SUBCASE("after another replica has left") {
    scene.order(scene.a, ExclusionScene::Kind::leave, {scene.b});
    scene.world.run_for(30s);
    REQUIRE(scene.moves.ring_of(scene.a)->members().size() == 3);
  }
  scene.world.put_to_use(scene.absent);
  check_nothing_is_back(scene);
}

TEST_CASE("two of five replicas are excluded, and return together") {
  ExclusionScene scene(5, {.replicas = 5, .partitions = 1});
  scene.world.agenda().after(5s, [&] { scene.world.retire(scene.owners[4]); });
  scene.reclaim_behind_its_back();
  for (const HostIndex host : scene.owners) scene.world.put_to_use(host);
  check_nothing_is_back(scene);
}

TEST_CASE("the fallback copy of a sloppy write goes to the other replicas once its target is excluded") {
  ExclusionScene scene(4, {.partitions = 4});  // a fallback must own some partition
  scene.key = plain_key(0);
  scene.world.retire(scene.absent);
  scene.world.run_for(15s);
  scene.write(scene.a, {.value = "v", .w = all_replicas, .sloppy = true});
  scene.world.run_for(90s);
  CHECK(scene.entries(scene.others[0]) == 1);
  scene.reclaim();
  scene.world.run_for(30s);
  CHECK(scene.entries(scene.others[0]) == 0);
  for (const HostIndex replica : {scene.a, scene.b}) CHECK(scene.entries(replica) == 1);
}

TEST_CASE("a member that gains a partition after its exclusion keeps a proposal that one replica has missed") {
  node::Config config = HistoryScene::unhealing_node();
  config.partitions = 4;
  ExclusionScene scene(4, config);
  scene.key = plain_key(0);
  Host& absent = scene.world.host(scene.absent);
  scene.world.retire(scene.absent);
  scene.world.run_for(15s);
  scene.reclaim();
  const DirectoryCopy before_return = absent.disk().copy();

  const ring::Ring ring = *scene.moves.ring_of(scene.a);
  auto put = ExclusionScene::atomic({.kind = ExclusionScene::Atomic::Kind::put, .value = "chosen"});
  for (int name = 0; ring.owns(absent.id(), ring.partition_of(put.key.token)); ++name)
    put.key = ring::Key::make_atomic("", std::to_string(name)).value();
  scene.world.host(scene.b).kill();
  scene.ask<port::AtomicReply>(scene.a, put);
  scene.start(scene.b);
  const auto holds = [&](HostIndex host) {
    const auto row = scene.world.host(host).disk().look(storage::Get{ring.partition_of(put.key.token), put.key});
    return std::get<storage::GetAnswer>(row.value()).object.live();
  };

  scene.world.put_to_use(scene.absent);
  scene.world.run_for(10s);
  scene.ask<port::ChangeReply>(scene.a, port::ChangeRequest{.kind = ExclusionScene::Kind::replicas, .replicas = 4});
  scene.world.run_for(5s);
  REQUIRE(holds(scene.absent));
  REQUIRE_FALSE(holds(scene.b));
  absent.kill();
  absent.disk().announce_restores();
  SUBCASE("when it recovers") { absent.disk().restore(absent.disk().copy()); }
  SUBCASE("when it resyncs again") { absent.disk().restore(before_return); }
  absent.start();
  scene.world.run_for(15s);
  CHECK(holds(scene.absent));
}
