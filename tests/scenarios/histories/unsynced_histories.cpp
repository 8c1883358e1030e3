#include "histories.hpp"
#include "history_scene.hpp"

/// Nodes that send a put before they have synced it.
namespace starling::sim {

namespace {

struct UnsyncedScene : HistoryScene {
  explicit UnsyncedScene(std::uint64_t seed) : HistoryScene(seed, 3) {
    send_before_sync();
    put(first, 0, Op::Strength::all);
  }

  /// The first replica sends a put, and loses power before its sync.
  void lose_a_put(Duration after) {
    world.host(first).disk().stall(1h);
    const OpId lost = clients.put(0, first, 0, Op::Strength::majority, true);
    world.run_for(after);
    world.host(first).kill();
    world.host(first).disk().stall(0s);
    done(lost);
  }

  const HostIndex first = owners[0], second = owners[1], third = owners[2];
};

}  // namespace

/// No replica can tell the node of its lost dot, though a message with it has left.
std::vector<Violation> dot_of_a_lost_sync() {
  UnsyncedScene scene(221);
  scene.part({scene.first});
  scene.lose_a_put(5ms);
  scene.world.heal();
  REQUIRE(scene.all_well(20s));
  scene.put(scene.first, 0, Op::Strength::all);
  return scene.verdict();
}

/// One replica has the put, and the read asks the two others.
std::vector<Violation> acknowledged_before_the_sync() {
  UnsyncedScene scene(222);
  scene.world.host(scene.third).kill();
  scene.lose_a_put(50ms);
  scene.world.host(scene.second).kill();
  scene.world.host(scene.first).start();
  scene.world.host(scene.third).start();
  scene.world.run_for(20s);
  REQUIRE(scene.get(scene.third, 0).outcome == Outcome::done);
  return scene.verdict();
}

}  // namespace starling::sim
