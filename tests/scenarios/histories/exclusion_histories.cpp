// One history for each rule about excluded members.
#include <array>

#include "exclusion_scene.hpp"
#include "histories.hpp"

namespace starling::sim {
namespace {

std::vector<Violation> reaped_value_returns() {
  ExclusionScene scene;
  scene.reclaim_behind_its_back();
  scene.bring_back(scene.absent);
  if (scene.values(scene.absent, one_replica).empty()) return scene.ledger.violations();
  return {{"no resurrection", "a member serves a value that was reaped without it"}};
}

std::vector<Violation> failed_proposal_returns() {
  ExclusionScene scene;
  scene.reclaim_behind_its_back();
  scene.bring_back(scene.absent);
  scene.world.run_for(30s);
  return scene.demand_atomic(scene.absent, "");
}

/// Two replicas choose a value. One is excluded, and the other is lost before anti-entropy has run.
std::vector<Violation> other_voter_is_lost() {
  ExclusionScene scene(3, HistoryScene::unhealing_node());
  scene.world.host(scene.a).kill();
  scene.set(scene.absent, "chosen");
  scene.world.retire(scene.absent);
  scene.start(scene.a);
  scene.world.run_for(30s);
  scene.reclaim();
  scene.world.retire(scene.b);
  scene.bring_back(scene.absent);
  scene.world.run_for(5s);
  return scene.demand_atomic(scene.a, "chosen");
}

constexpr auto exclusion = std::to_array<PlantedHistory>({
    {Bug::returned_without_resync, "no resurrection", "a member returns with a reaped value", reaped_value_returns},
    {Bug::old_proposal_kept, "linearizability", "a member returns with a failed proposal", failed_proposal_returns},
    {Bug::excluded_before_barrier, "linearizability", "one voter is excluded, the other lost", other_voter_is_lost},
});

}  // namespace

std::span<const PlantedHistory> exclusion_histories() { return exclusion; }

}  // namespace starling::sim
