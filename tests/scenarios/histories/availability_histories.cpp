#include "histories.hpp"
#include "history_scene.hpp"
#include "sim/monitors/availability.hpp"

namespace starling::sim {

namespace {

/// A node that is suspected stays so for long: no request gets around it because it was given up.
node::Config patient_node() {
  node::Config node = HistoryScene::unhealing_node();
  node.gossip.suspicion_multiplier = 60;
  node.speaks = 1;  // a link of version 1 that was never asked is not given up either
  return node;
}

/// Holds every request against what was possible.
struct ServedScene : HistoryScene {
  explicit ServedScene(std::uint64_t seed) : HistoryScene(seed, 5, patient_node()) {
    conditions.watch();
    clients.on_attempt_over = [this](OpId id) {
      conditions.poll();
      availability.judge(history.ops[id], id);
    };
  }
  void pass(Duration time) {
    conditions.poll();
    world.run_for(time);
    conditions.poll();
  }

  Conditions conditions{world, moves};
  Verdict verdict;
  Availability availability{conditions, verdict};
};

}  // namespace

/// Whoever does not answer is asked last, or another is asked soon.
std::vector<Violation> frozen_replica() {
  ServedScene scene(216);
  scene.world.host(scene.owners[0]).freeze();
  scene.pass(std::max(Grace::suspected, Grace::settled) + 1s);
  for (const HostIndex asked : {scene.others[0], scene.owners[1], scene.owners[2]}) {
    scene.try_put(asked);
    scene.get(asked, 0);
  }
  return scene.verdict.take();
}

}  // namespace starling::sim
