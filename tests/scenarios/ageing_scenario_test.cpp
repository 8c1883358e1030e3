// Former actors cost a context nothing, and every context that a client has saved keeps its meaning.
#include <doctest/doctest.h>

#include "histories/aged_scene.hpp"
#include "histories/histories.hpp"
#include "sim/faults/age.hpp"
#include "sim/mutants.hpp"
#include "sim/young_size.hpp"
#include "sites_scene.hpp"
#include "support/known_fault.hpp"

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

TEST_CASE("a node whose full disk cannot take the baselines still serves reads") {
  AgedScene scene(4, {.partitions = 1});
  const HostIndex late = scene.others[0];
  scene.write(scene.owners[0], {.value = "v", .w = all_replicas});
  scene.world.host(late).kill();
  Random random(1);
  add_former_actors(scene.world, random, 100);
  scene.world.run_for(20s);
  REQUIRE(scene.baselines_created() > 0);
  scene.world.host(late).start();
  scene.world.host(late).disk().ail(Ailment::full);
  scene.world.run_for(10s);
  CHECK(scene.values(late) == Values{"v"});

  scene.world.host(late).disk().ail(Ailment::none);
  scene.world.run_for(10s);
  scene.world.host(late).kill();
  scene.start(late);
  CHECK(scene.values(late) == Values{"v"});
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

TEST_CASE("the status tells a cluster's age, and warns of large contexts until the upgrade is finished") {
  node::Config old{.partitions = 1};
  old.speaks = 6;
  AgedScene scene(3, old);
  Random random(1);
  const auto status = [&] { return scene.ask<port::StatusReply>(0, port::StatusRequest{}); };
  const auto warns_of = [&](std::string_view words) {
    return std::ranges::any_of(status().warnings, [&](const std::string& one) { return one.contains(words); });
  };
  add_former_actors(scene.world, random, 150);
  for (HostIndex host = 0; host < 3; ++host) {
    scene.world.host(host).kill();
    scene.world.host(host).pin_newest_release();
    scene.heal();
  }
  scene.world.run_for(15s);
  CHECK(status().age.value().context_entries == 150);
  CHECK(warns_of("contexts list up to 150 actors"));

  scene.world.ask(0, port::PolicyRequest{{.kind = ring::PolicyChange::Kind::finish_upgrade}});
  scene.world.run_for(15s);
  CHECK(status().age.value().actors == 150);
  CHECK(status().age.value().context_entries == 0);
  CHECK(status().age.value().baseline_bytes > 1500);
  CHECK_FALSE(warns_of("actors"));

  add_former_actors(scene.world, random, 1850);
  scene.world.run_for(15s);
  CHECK(warns_of("a partition has had 2000 actors"));
}

TEST_CASE("a replica that catches up gets no former actors") {
  AgedScene scene(3, {.partitions = 1});
  Random random(1);
  add_former_actors(scene.world, random, 300);
  scene.world.run_for(15s);
  std::size_t largest = 0;
  scene.world.host(2).misses = [&](const wire::Message& message) {
    if (const auto* page = std::get_if<wire::PullReply>(&message))
      largest = std::max(largest, page->seen.size() + page->reaped.size());
    return std::holds_alternative<wire::MergeRequest>(message);
  };
  scene.write(0, {.value = "missed"});
  scene.world.ask(2, port::RepairNowRequest{});
  REQUIRE(scene.world.run_until([&] { return scene.row(2).live(); }, 60s));
  CHECK(largest > 0);
  CHECK(largest < 100);
}

TEST_CASE("deleting everything leaves no row") {
  AgedScene scene(3, {.partitions = 1});
  const HostIndex first = scene.owners[0];
  scene.world.host(first).disk().announce_restores();
  const DirectoryCopy empty = scene.world.host(first).disk().copy();
  bool has_lost_data = false;
  SUBCASE("of an intact cluster") { scene.write(first, {.value = "v"}); }
  SUBCASE("after a write was lost") {
    for (const HostIndex other : {scene.owners[1], scene.owners[2]})
      scene.world.host(other).misses = [](const wire::Message& message) {
        const auto* merge = std::get_if<wire::MergeRequest>(&message);
        return merge != nullptr && BytesView(merge->object).contains("lost");
      };
    const ring::Key other_key = ring::Key::make("", "other").value();
    scene.world.ask(first, port::PutRequest{.key = other_key, .value = "lost", .w = one_replica});
    scene.write(first, {.value = "v", .w = all_replicas});
    scene.world.host(first).kill();
    scene.world.host(first).disk().restore(empty);
    scene.start(first);
    has_lost_data = true;
  }
  Coverage coverage;
  const auto violation = check_young_size(std::array{&scene.world}, has_lost_data, coverage);
  CHECK_FALSE(violation);
  const bool is_empty = coverage.rules.at("young size").judged == 1;
  if (has_lost_data)
    check_known_fault("a key that was written after a lost write keeps a row for its context", is_empty);
  else
    CHECK(is_empty);
}

namespace {

/// Two sites with links in both directions.
struct AgedSites : SitesScene {
  explicit AgedSites(std::size_t actors) {
    add_former_actors(world(0), random, actors);
    link_all();
    run_for(30s);
  }
  /// Returns the bytes between the sites for some writes at each.
  std::uint64_t traffic() {
    const auto sent = [this] { return wan().bytes_sent({0, 1}) + wan().bytes_sent({1, 0}); };
    const std::uint64_t before = sent();
    for (std::size_t key = 0; key < 40; ++key) {
      put(key % 2, key);
      run_for(200ms);
    }
    wait_all();
    return sent() - before;
  }

  Random random{1};
};

}  // namespace

TEST_CASE("the traffic between sites does not grow with their age") {
  AgedSites young(0), old(1000);
  // The first writes add actors. Until a sink has fetched their baseline, its source's replies are plain.
  for (AgedSites* sites : {&young, &old}) sites->traffic();
  CHECK(old.traffic() < young.traffic() * 6 / 5);
  CHECK(old.problems() == "");
}

TEST_CASE("a link goes on after a rollback has taken baselines of its source") {
  AgedSites scene(10);
  const auto snapshot = scene.snapshot(0);
  add_former_actors(scene.world(1), scene.random, 100);
  scene.run_for(30s);
  scene.isolate(0);
  scene.roll_back(snapshot);
  scene.run_for(10s);
  const OpId value = scene.put(0, 1);
  scene.mend({1, 0});
  scene.mend({0, 1});
  REQUIRE(scene.wait({0, 1}));
  CHECK(scene.get(1, 1).values == std::set{value});
}
