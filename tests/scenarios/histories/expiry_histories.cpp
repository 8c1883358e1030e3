#include "base/request_name.hpp"
#include "expiry_scene.hpp"
#include "histories.hpp"

/// Expiry, touches and overwrites.
namespace starling::sim {

std::vector<Violation> one_wrong_clock() {
  ExpiryScene scene;
  Clock& clock = scene.world.host(scene.owners[0]).clock();
  clock.jump(-24h);
  scene.write(scene.owners[0], {.value = "session", .ttl_ms = 600'000});
  clock.jump(48h);
  scene.world.run_for(30s);
  return scene.demand("expiry", scene.owners[1], {"session"});
}

std::vector<Violation> sweep_reads_expired_manifest() {
  ExpiryScene scene;
  scene.write(0, {.value = "manifest", .ttl_ms = 100});
  scene.world.run_for(1s);
  if (!scene.ask<port::GetReply>(0, port::GetRequest{.key = scene.key, .hidden = true}).values.empty()) return {};
  return {{"expiry", "the chunk sweep misses a stored manifest that a touch may still extend"}};
}

std::vector<Violation> rewound_session() {
  ExpiryScene scene;
  scene.write(0, {.value = "session", .ttl_ms = 1000});
  scene.touch(0, 3000);
  const Bytes state = scene.saved_state();
  scene.write(0, {.tombstone = true});
  scene.ask<port::PutReply>(1, port::RewindRequest{.key = scene.key, .state = state});
  scene.world.run_for(2s);
  REQUIRE(scene.values(2) == Values{"session"});
  scene.world.run_for(1100ms);
  return scene.demand("expiry", 2, {});
}

std::vector<Violation> expiry_after_clean_stop() {
  node::Config node = ExpiryScene::unhealing_node();
  node.partitions = 64;  // each start scrubs one, which rebuilds its tree
  ExpiryScene scene(1, node);
  scene.write(0, {.value = "session", .ttl_ms = 45'000});
  scene.world.run_for(35s);  // the tree is built by then
  scene.world.host(0).ask_to_stop();
  REQUIRE(scene.world.run_until([&] { return !scene.world.host(0).up(); }, 6s));
  scene.start(0);
  scene.world.run_for(30s);
  if (!scene.row(0).live()) return {};
  return {{"expired rows go", "a value is still stored long after its deadline"}};
}

/// The node with the hint for the first replica is down.
std::vector<Violation> first_replica_missed_touch() {
  ExpiryScene scene;
  scene.write(0, {.value = "session", .w = all_replicas, .ttl_ms = 5000});
  scene.world.host(scene.owners[0]).kill();
  REQUIRE(scene.touch(scene.owners[1], 0));
  scene.world.host(scene.owners[1]).kill();
  scene.start(scene.owners[0]);
  scene.world.run_for(30s);
  return scene.demand("expiry", scene.owners[2], {"session"});
}

/// A disk stalls between the touch's read and its write, and the sweeping replica cannot ask that node.
std::vector<Violation> touch_slower_than_sweep() {
  ExpiryScene scene;
  const HostIndex slow = scene.owners[1];
  scene.write(0, {.value = "session", .w = all_replicas, .ttl_ms = 10'000});
  scene.world.cut(scene.owners[0], slow);
  scene.world.run_for(9s);
  scene.on_commit<storage::Get>(slow, [&, first = true](const auto&) mutable {
    if (std::exchange(first, false)) scene.world.host(slow).disk().stall(20s);
  });
  const auto reply = scene.world.ask(slow, port::TouchRequest{.key = scene.key, .timeout = 25s});
  const auto* failure = std::get_if<port::Failure>(&reply.value());
  if (failure != nullptr && failure->error.code == ErrorCode::in_doubt) return {};
  return scene.demand("expiry", scene.owners[2], {"session"});
}

std::vector<Violation> overwrite_after_clocks_go_back() {
  ExpiryScene scene;
  scene.world.host(0).kill();
  scene.write(1, {.value = "old", .replace = true});
  scene.world.host(1).kill();
  for (const HostIndex host : scene.owners) scene.world.host(host).clock().jump(-1h);
  scene.start(0);
  scene.write(0, {.value = "new", .replace = true});
  return scene.demand("overwrite", 2, {"new"});
}

std::vector<Violation> overwrites_of_many_clients() {
  ExpiryScene scene(5);
  std::size_t done = 0;
  for (std::size_t client = 0; client < 1000; ++client)
    scene.world.host(client % 5)
        .ask(port::PutRequest{.key = scene.key, .value = std::to_string(client), .replace = true},
             [&](const auto& reply) { done += std::holds_alternative<port::PutReply>(*reply); });
  scene.world.run_for(3s);
  if (done < 1000) return {{"availability", fmt::format("only {} of 1,000 overwrites succeed", done)}};
  REQUIRE(scene.values(0).size() == 1);
  return scene.demand("overwrite", 4, scene.values(0));
}

std::vector<Violation> overwrite_at_frozen_node() {
  ExpiryScene scene;
  const port::PutRequest old{.key = scene.key, .value = "old", .request_id = single_write | 1, .replace = true};
  scene.world.host(2).freeze();
  scene.world.host(2).ask(old, [](const auto&) {});
  scene.write(0, old);
  scene.write(0, {.value = "new", .request_id = single_write | 2, .replace = true});
  scene.world.host(2).thaw();
  scene.world.run_for(1s);
  return scene.demand("overwrite", 1, {"new"});
}

std::vector<Violation> winner_expires_before_loser() {
  ExpiryScene scene;
  const std::uint64_t in_a_minute = scene.world.host(0).clock().wall().unix_ms + 60'000;
  scene.write_alone(0, {.value = "loser", .replace = true});
  scene.write_alone(1, {.value = "winner", .replace = true, .expires = in_a_minute});
  scene.heal();
  REQUIRE(scene.values(0, all_replicas) == Values{"winner"});
  scene.world.run_for(80s);
  return scene.demand("overwrite", 2, {});
}

std::vector<Violation> scan_of_a_stale_replica() {
  HistoryScene scene(301, 3);
  scene.put(0, 0);
  scene.world.run_for(1s);
  scene.clog(0, {2});
  scene.put(0, 0);
  scene.done(scene.clients.scan(0, 2, {0}, Op::Strength::majority));
  return scene.verdict();
}

std::vector<Violation> delete_beside_overwrite() {
  ExpiryScene scene;
  const Bytes context = scene.write(0, {.value = "old", .replace = true}).context;
  scene.write(0, {.value = "new", .replace = true});
  scene.world.run_for(1s);
  scene.write(1, {.tombstone = true, .context = context, .w = all_replicas});
  return scene.demand("overwrite", 2, {"new"});
}

}  // namespace starling::sim
