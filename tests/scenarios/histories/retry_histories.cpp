#include "histories.hpp"
#include "retry_scene.hpp"

namespace starling::sim {

std::vector<Violation> stranded_overwrite_returns() {
  RetryScene scene;
  scene.begin(Retried::overwrite);
  scene.strand(0);
  REQUIRE(scene.retry(1) == RetryScene::done);
  scene.overwrite(2, "names the write");
  scene.write(2, {.tombstone = true});
  scene.restart({1, 2});
  return scene.demand_everywhere({});
}

std::vector<Violation> overwrite_at_long_frozen_node() {
  RetryScene scene(4);
  scene.begin(Retried::overwrite);
  scene.freeze_with_attempt(scene.others[0]);
  REQUIRE(scene.retry(scene.owners[0]) == RetryScene::done);
  scene.overwrite(scene.owners[1], "names the write");
  scene.overwrite(scene.owners[1], "new");
  scene.world.run_for(5min);
  scene.restart(scene.owners);
  scene.thaw();
  return scene.demand_everywhere({"new"});
}

std::vector<Violation> retry_after_all_restarted() {
  RetryScene scene;
  scene.begin(Retried::overwrite);
  scene.ask<port::PutReply>(0, scene.next_attempt());
  scene.world.run_for(100ms);
  scene.overwrite(1, "names the write");
  scene.overwrite(1, "new");
  scene.restart({0, 1, 2});
  scene.retry(2);
  return scene.demand_everywhere({"new"});
}

std::vector<Violation> expiring_put_at_frozen_replica() {
  RetryScene scene;
  scene.begin(Retried::put, 100'000);
  scene.freeze_with_attempt(0);
  scene.world.run_for(40s);  // the others no longer send to it
  REQUIRE(scene.retry(1) == RetryScene::done);
  scene.world.run_for(30s);
  scene.world.heal();
  scene.world.run_for(15s);
  return scene.demand_everywhere({});
}

std::vector<Violation> overwrite_in_delayed_connection() {
  RetryScene scene(4);
  const HostIndex coordinator = scene.others[0];
  const HostIndex replica = scene.owners[0];
  Host& forwarder = scene.world.host(coordinator);
  scene.begin(Retried::overwrite);
  forwarder.ask(scene.next_attempt(), [](const auto&) {});
  REQUIRE(scene.watch_for([&] { return forwarder.noticed(port::NoticeKind::request_forwarded) > 0; }, 1s));
  scene.clog(replica, {coordinator, scene.owners[1], scene.owners[2]});
  REQUIRE(scene.retry(scene.owners[1]) == RetryScene::done);
  scene.world.run_for(200ms);
  scene.write(replica, {.value = "new", .w = one_replica});
  scene.world.network().links().unclog(coordinator, replica);
  scene.world.run_for(200ms);
  return scene.demand_everywhere({"new", "retried"});
}

}  // namespace starling::sim
