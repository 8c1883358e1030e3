#include "scene.hpp"
#include "sim/mutants.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

/// Three nodes whose keys were overwritten and deleted, before and after the victim saved its index.
struct DamageScene : Scene {
  static constexpr HostIndex victim = 2;
  static constexpr std::size_t keys = 24;

  DamageScene() : Scene(401, 3, {.clients = 1, .keys = keys}, EngineKind::log, fast_repair()) {
    for (std::size_t round = 0; round < 8; ++round) {
      for (std::size_t key = 0; key < keys; ++key)
        if (round <= key) change(key, (key + round) % 3, (key + round) % 5 == 0);
      if (round != 3) continue;
      world.host(victim).ask_to_stop();
      REQUIRE(world.run_until([&] { return !world.host(victim).up(); }, 20s));
      world.host(victim).start();
      REQUIRE(all_well(20s));
    }
  }

  static node::Config fast_repair() {
    node::Config node;
    node.partitions = 4;
    node.repair.interval = 2s;
    node.repair.settle = 200ms;
    return node;
  }

  void change(std::size_t key, HostIndex host, bool deletes) {
    get(host, key);
    const OpId id =
        deletes ? clients.remove(0, host, key, Op::Strength::all) : clients.put(0, host, key, Op::Strength::all, false);
    REQUIRE(done(id).outcome == Outcome::done);
  }

  Disk& disk() { return world.host(victim).disk(); }

  /// Checks that the cluster serves throughout, and that the victim comes back as itself. No loss is noted with the
  /// checker, so every acknowledged write must show, in the end on the victim alone too.
  void check_recovery() {
    const NodeId id = world.host(victim).id();
    world.host(victim).start();
    for (std::size_t key = 0; key < keys; ++key) CHECK(get(key % 2, key).outcome == Outcome::done);
    put(0, 0);
    world.scrub(victim);
    world.host(victim).start();
    REQUIRE(all_well(20s));
    CHECK(world.host(victim).id() == id);
    world.run_for(6s);
    for (std::size_t key = 0; key < keys; ++key) {
      CHECK(get(victim, key, Op::Strength::one).outcome == Outcome::done);
      CHECK(get(victim, key, Op::Strength::all).outcome == Outcome::done);
    }
  }
};

std::map<std::string, std::uint64_t> victim_files() {
  DamageScene scene;
  std::map<std::string, std::uint64_t> sizes;
  vfs::FileSystem& files = *scene.disk().files();
  for (const auto& [name, id] : files.names()) sizes[name] = files.file(id).bytes().size();
  return sizes;
}

}  // namespace

// Ganesan et al., "Redundancy Does Not Imply Fault Tolerance", FAST 2017.
TEST_CASE("each block of each file of one node in turn is corrupted, zeroed, unreadable or cut off") {
  using enum vfs::Damage;
  const auto sizes = victim_files();
  for (const char* name : {"manifest", "index-0000000001", "segment-0000000002"}) REQUIRE(sizes.contains(name));
  for (const auto& file : sizes)
    for (std::uint64_t offset = 100; offset < file.second; offset += vfs::File::block_bytes)
      for (const auto damage : {flipped_bit, junk_block, zeroed_block, unreadable_block, truncated, missing}) {
        if (damage == missing && offset > vfs::File::block_bytes) continue;
        INFO(file.first << " at " << offset << ", damage " << static_cast<int>(damage));
        DamageScene scene;
        scene.world.host(DamageScene::victim).kill();
        scene.disk().files()->sync_all();
        scene.disk().damage(file.first, offset, damage);
        scene.check_recovery();
        scene.check_with({.holdings = dump(scene.world, DamageScene::keys).holdings});
      }
}

TEST_CASE("healthy replicas keep their values when a storage bug makes another claim to have replaced them") {
  DamageScene scene;
  scene.world.run_for(5s);
  const auto newest = std::prev(scene.disk().files()->names().end());
  const std::string segment = newest->first;
  scene.change(7, 0, false);
  const Bytes value = scene.history.value_of(scene.history.ops.size() - 1);
  const std::uint64_t in_frame = scene.disk().files()->file(newest->second).bytes().find(value);
  REQUIRE(in_frame != Bytes::npos);
  for (std::size_t key = 8; key < DamageScene::keys; ++key) scene.change(key, 0, false);
  scene.world.host(DamageScene::victim).kill();
  scene.disk().damage(segment, in_frame, vfs::Damage::flipped_bit);
  plant(Bug::uncovered_row_current);
  scene.check_recovery();
  plant(Bug::none);

  const auto violations = scene.violations({.holdings = dump(scene.world, DamageScene::keys).holdings});
  CHECK_FALSE(violations.empty());
  for (const auto& violation : violations) CHECK_MESSAGE(violation.rule == "no lost row", violation.what);
  CHECK(scene.world.host(DamageScene::victim).noticed(port::NoticeKind::row_restored) > 0);
  scene.world.ask(0, port::StatusRequest{});
  scene.world.run_for(100ms);
  const auto status = std::get<port::StatusReply>(scene.world.ask(0, port::StatusRequest{}).value());
  CHECK(std::ranges::any_of(status.problems, [](const auto& problem) { return problem.what.contains("lost rows"); }));
}

TEST_CASE("a rollback in place is noticed through a write that the node only acknowledged") {
  Scene scene(402, 3);
  Host& host = scene.world.host(1);
  scene.put(0, 0, Op::Strength::all);
  const DirectoryCopy snapshot = host.disk().copy();
  scene.world.host(2).kill();
  scene.put(0, 0);
  host.kill();
  host.disk().restore(snapshot);
  host.start();
  scene.world.run_for(1500ms);
  CHECK(host.noticed(port::NoticeKind::recovering) == 1);
  scene.world.host(0).kill();
  scene.world.host(2).start();
  scene.world.run_for(10s);
  scene.get(1, 0);
  scene.check_promises();
}

TEST_CASE("a salvaged single node serves what it has, and says that keys may be missing") {
  Scene scene(403, 1, many_keys);
  for (std::size_t key = 0; key < key_count; ++key) scene.put(0, key);
  scene.world.host(0).disk().damage("segment-0000000001", 5000, vfs::Damage::junk_block);
  scene.world.scrub(0);
  scene.world.run_for(2s);
  CHECK(scene.get(0, 0).values.size() == 1);
  const auto status = std::get<port::StatusReply>(scene.world.ask(0, port::StatusRequest{}).value());
  REQUIRE(status.problems.size() == 1);
  CHECK(status.problems.front().what.contains("may be missing"));
}

TEST_CASE("a single node notices a truncated log after a pause, and reuses no dot after a crash") {
  for (const bool pauses : {true, false}) {
    Scene scene(404, 1, {.keys = 1});
    Host& host = scene.world.host(0);
    scene.put(0, 0);
    scene.world.run_for(5s);
    scene.put(0, 0);
    if (pauses) scene.world.run_for(2s);
    host.kill();
    vfs::FileSystem& files = *host.disk().files();
    const std::string segment = "segment-0000000001";
    host.disk().damage(segment, files.file(files.names().at(segment)).written_at(), vfs::Damage::truncated);
    host.start();
    REQUIRE(scene.all_well(20s));
    if (pauses) CHECK(host.noticed(port::NoticeKind::recovering) == 1);
    scene.put(0, 0);
    CHECK(scene.ledger.violations().empty());
  }
}

TEST_CASE("a read that meets a damaged row starts its recovery at once") {
  Scene scene(405, 1, {.keys = 1}, EngineKind::memory);
  scene.put(0, 0);
  scene.world.host(0).disk().turn_bit(0);
  CHECK(scene.get(0, 0).outcome == Outcome::refused);
  scene.world.run_for(1s);
  CHECK(scene.get(0, 0).outcome == Outcome::done);
}
