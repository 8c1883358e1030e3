#include "changing.hpp"
#include "histories/expiry_scene.hpp"
#include "histories/histories.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

/// Lists the scene's key with and without values, checks that both agree, and returns its context if it is listed.
std::optional<Bytes> listed_context(ExpiryScene& scene, HostIndex host) {
  port::ScanRequest scan{.bucket = "bucket"};
  const auto full = scene.ask<port::ScanReply>(host, scan).items;
  scan.names_only = true;
  const auto names = scene.ask<port::ScanReply>(host, scan).items;
  REQUIRE(names.size() == full.size());
  if (names.empty()) return std::nullopt;
  CHECK(names[0].values.empty());
  CHECK(names[0].context == full[0].context);
  return names[0].context;
}

port::BucketsReply bucket_list(World& world) {
  return std::get<port::BucketsReply>(world.ask(0, port::BucketsRequest{}).value());
}

double estimated_keys(World& world) { return static_cast<double>(bucket_list(world).sizes.value().at(0).keys); }

std::size_t listed_keys(World& world) {
  std::size_t keys = 0;
  port::ScanRequest scan{.bucket = "b", .names_only = true};
  do {
    const auto page = std::get<port::ScanReply>(world.ask(0, scan).value());
    keys += page.items.size();
    scan.cursor = page.cursor;
  } while (!scan.cursor.empty());
  return keys;
}

void fill_bucket(World& world, int keys) {
  for (int key = 0; key < keys; ++key) {
    const port::PutRequest put{.key = *ring::Key::make("b", std::to_string(key)), .value = "v", .w = all_replicas};
    REQUIRE(std::holds_alternative<port::PutReply>(world.ask(0, put).value()));
  }
}

}  // namespace

TEST_CASE("a listing of names joins diverged replicas, and its context deletes only what was listed") {
  ExpiryScene scene;
  // Node 0 has the hint, and stays down.
  const auto write_past_node_2 = [&](port::PutRequest put) {
    scene.heal();
    scene.world.host(2).kill();
    scene.write(0, std::move(put));
    scene.world.host(0).kill();
    scene.start(2);
  };
  scene.write(0, {.value = "a", .w = all_replicas});
  write_past_node_2({.value = "b"});
  const auto context = listed_context(scene, 2);
  REQUIRE(context);
  scene.world.run_for(1s);
  CHECK(scene.row(2).siblings.size() == 1);
  CHECK(scene.values(2) == Values{"a", "b"});

  scene.write(1, {.value = "later"});
  scene.write(2, {.tombstone = true, .context = context});
  CHECK(scene.values(1) == Values{"later"});
  write_past_node_2({.tombstone = true, .context = listed_context(scene, 1)});
  CHECK_FALSE(listed_context(scene, 2));
  CHECK(scene.row(2).live());
}

TEST_CASE("a listing of names follows touches, and hides the loser of an expired overwrite") {
  ExpiryScene scene;
  scene.write(0, {.value = "v", .ttl_ms = 1000});
  REQUIRE(scene.touch(1, 3000));
  scene.world.run_for(2s);
  CHECK(listed_context(scene, 2));
  scene.world.run_for(2s);
  CHECK_FALSE(listed_context(scene, 2));

  scene.write_alone(0, {.value = "loser", .replace = true});
  scene.world.host(0).kill();
  scene.start(1);
  scene.start(2);
  const Instant written = scene.world.now();
  scene.write(1, {.value = "winner", .ttl_ms = 40'000, .replace = true});
  scene.heal();
  CHECK(listed_context(scene, 0));
  scene.world.agenda().run_to(written + 42s);
  CHECK_FALSE(listed_context(scene, 0));
}

TEST_CASE("bucket sizes count each key once, with a frozen node and with partitions that are out of reach") {
  Scene scene(1, 6);
  World& world = scene.world;
  fill_bucket(world, 400);
  CHECK(estimated_keys(world) == 400);
  world.host(1).freeze();
  const Instant began = world.now();
  CHECK(bucket_list(world).partitions_missing == 0);
  CHECK(world.now() - began < 300ms);
  CHECK(estimated_keys(world) == doctest::Approx(400).epsilon(0.1));
  for (HostIndex host = 2; host < 6; ++host) world.host(host).kill();
  CHECK(bucket_list(world).partitions_missing == 8);
  CHECK(estimated_keys(world) == doctest::Approx(400).epsilon(0.2));
}

TEST_CASE("names and bucket sizes stay right while a node joins") {
  Changing scene(WorldConfig{.seed = 2, .hosts = 4, .spare = 1, .node = Scene::small_node()}, {});
  World& world = scene.world;
  fill_bucket(world, 400);
  scene.join(0, 3);
  for (Duration pause = 1ms; pause < 60s; pause *= 2) {
    CHECK(estimated_keys(world) == doctest::Approx(400).epsilon(0.2));
    CHECK(listed_keys(world) == 400);
    world.run_for(pause);
  }
  CHECK(estimated_keys(world) == 400);
}

TEST_CASE("a scan through a stale replica shows the write that it missed") { CHECK(scan_of_a_stale_replica().empty()); }

TEST_CASE("a scan and a backup fetch only the differing rows from a second replica, and join them") {
  constexpr std::size_t value_bytes = 10'000;
  ExpiryScene scene;
  Random random(1);
  std::map<Bytes, Values> expected;
  const auto write = [&](int number, port::PutRequest put) {
    scene.key = *ring::Key::make("b", std::to_string(number));
    while (!put.tombstone && put.value.size() < value_bytes) put.value += static_cast<char>(random.next());
    if (put.tombstone || put.replace) expected.erase(std::to_string(number));
    if (!put.tombstone) expected[std::to_string(number)].insert(put.value);
    scene.write(0, std::move(put));
  };
  for (int number = 0; number < 60; ++number) write(number, {.w = all_replicas});
  scene.world.host(2).kill();
  write(0, {.replace = true});
  write(1, {});
  write(2, {.tombstone = true});
  write(60, {});
  scene.world.host(0).kill();  // with the hints
  scene.start(2);

  const auto sent = [&] { return scene.world.network().bytes_sent_by(1) + scene.world.network().bytes_sent_by(2); };
  for (const HostIndex host : {1, 2}) {
    const std::uint64_t before = sent();
    std::map<Bytes, Values> found;
    port::ScanRequest scan{.bucket = "b", .limit = 7};
    do {
      const auto page = scene.ask<port::ScanReply>(host, scan);
      for (const auto& item : page.items) found[item.key].insert(item.values.begin(), item.values.end());
      scan.cursor = page.cursor;
    } while (!scan.cursor.empty());
    CHECK(found == expected);
    const auto saved = scene.ask<port::BackupReply>(host, port::BackupScanRequest{}).items;
    CHECK(saved.size() == 61);
    CHECK(std::ranges::count(saved, 0U, &port::BackupReply::Item::live) == 1);
    CHECK(sent() - before < 12 * value_bytes);
  }
}
