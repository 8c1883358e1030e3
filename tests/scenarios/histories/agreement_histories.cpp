// One history for each rule about nodes that lose state.
#include "agreement_scene.hpp"
#include "blackout_scene.hpp"
#include "histories.hpp"
#include "topology/acceptor.hpp"

namespace starling::sim {
namespace {

std::vector<Violation> try_second_change(AgreementScene& scene) {
  scene.change(2, "second");
  scene.world.heal();
  scene.world.run_for(15s);
  return scene.ledger.violations();
}

std::vector<Violation> restored_voter() {
  AgreementScene scene;
  scene.forget_a_change();
  return try_second_change(scene);
}

std::vector<Violation> restored_voter_restarts() {
  AgreementScene scene;
  scene.forget_a_change();
  scene.world.host(1).kill();
  scene.start(1);
  scene.world.run_for(10s);
  return try_second_change(scene);
}

std::vector<Violation> same_snapshot_twice() {
  AgreementScene scene;
  scene.roll_back(1);
  scene.world.run_for(15s);
  scene.forget_a_change();
  return try_second_change(scene);
}

/// n0 has counted n1's vote, and its disk stalls before it has saved the decided ring.
std::vector<Violation> rollback_within_a_round() {
  AgreementScene scene;
  scene.world.cut(0, 2);
  scene.world.run_for(5s);
  int saves = 0;
  scene.on_commit<storage::SaveRecord>(0, [&](const storage::SaveRecord& save) {
    if (save.name == topology::Acceptor::record_name && ++saves == 2) scene.world.host(0).disk().stall(25s);
  });
  scene.world.host(0).ask(AgreementScene::setting("first"), [](const auto&) {});
  scene.world.run_for(1s);
  scene.roll_back(1, false);
  scene.world.run_for(10s);
  return try_second_change(scene);
}

template <int FurtherChanges>
std::vector<Violation> two_rings_meet() {
  AgreementScene scene;
  scene.forget_a_change(false);
  for (int i = 0; i < FurtherChanges; ++i) REQUIRE(scene.change(2, fmt::format("further{}", i)));
  REQUIRE_FALSE(try_second_change(scene).empty());
  for (HostIndex host = 0; host < 3; ++host)
    if (!scene.problems(host).contains("two rings")) return {{"one ring", "a node is silent about two rings"}};
  return {};
}

/// Of five replicas, three have a write. Two of them lose it, and the third is cut off.
std::vector<Violation> two_of_five_recover() {
  AgreementScene scene(5);
  scene.part({3, 4});
  scene.write(0, {.value = "x"});
  for (HostIndex host = 0; host < 5; ++host) scene.world.retire(host);
  scene.world.heal();
  for (const HostIndex host : {1, 2}) scene.roll_back(host);
  for (const HostIndex host : {3, 4}) scene.world.host(host).start();
  scene.world.run_for(60s);
  if (!scene.succeeds(3, port::GetRequest{.key = scene.key})) scene.start(0);
  scene.world.run_for(30s);
  return scene.demand("reads", 3, {"x"});
}

std::vector<Violation> large_vote_damaged() {
  BlackoutScene scene;
  scene.claim_and_black_out(BlackoutScene::large_name());
  scene.damage_claim(1);
  scene.start({1, 2});
  if (scene.claim(1, "ben") == true) return {{"linearizability", "a name has two owners"}};
  return {};
}

std::vector<Violation> removal_meets_recovery() {
  Scene scene(1, 5, {}, EngineKind::memory, BlackoutScene::one_partition());
  World& world = scene.world;
  std::vector<HostIndex> owners;
  for (const NodeId id : replicas_of(world, 0))
    for (HostIndex host = 0; host < world.hosts(); ++host)
      if (world.host(host).id() == id) owners.push_back(host);
  Host &lagging = world.host(owners[0]), &restored = world.host(owners[1]), &removed = world.host(owners[2]);
  world.run_for(3s);
  lagging.kill();
  const DirectoryCopy snapshot = restored.disk().copy();
  world.run_for(10s);
  REQUIRE(std::get<port::AtomicReply>(world.ask(owners[1], BlackoutScene::claim_by("ann")).value()).applied);
  for (Host* host : {&restored, &removed}) host->kill();
  lagging.start();
  world.run_for(15s);
  const port::ChangeRequest removal{.kind = port::ChangeRequest::Kind::remove, .nodes = {{to_string(removed.id())}}};
  REQUIRE(std::holds_alternative<port::ChangeReply>(world.ask(owners[0], removal).value()));
  restored.disk().announce_restores();
  restored.disk().restore(snapshot);
  restored.start();
  world.run_for(2min);
  const auto status = std::get<port::StatusReply>(world.ask(owners[0], port::StatusRequest{}).value());
  removed.start();
  world.run_for(1min);
  if (std::get<port::AtomicReply>(world.ask(owners[0], BlackoutScene::claim_by("ben")).value()).applied)
    return {{"linearizability", "a name has two owners"}};
  if (std::ranges::none_of(status.problems, [](const auto& one) { return one.advice.contains("--skip-checks"); }))
    return {{"status", "the status does not say how to end the wait"}};
  return {};
}

constexpr auto agreement = std::to_array<PlantedHistory>({
    {Bug::voted_as_former_self, "one ring", "a restored voter meets one that missed a ring", restored_voter},
    {Bug::admitted_by_own_vote, "one ring", "a restored voter meets one that missed a ring", restored_voter},
    {Bug::incarnation_not_saved, "one ring", "a restored voter restarts", restored_voter_restarts},
    {Bug::incarnation_counted, "one ring", "a voter returns to one snapshot twice", same_snapshot_twice},
    {Bug::ring_vote_not_witnessed, "one ring", "a voter is rolled back within a round", rollback_within_a_round},
    {Bug::rings_not_compared, "one ring", "an undeclared rollback has led to two rings", two_rings_meet<0>},
    {Bug::distant_ring_adopted, "one ring", "one of two rings is 70 epochs ahead", two_rings_meet<70>},
    {Bug::uncertain_replica_votes, "linearizability", "a large vote is damaged in a blackout", large_vote_damaged},
    {Bug::leaver_not_awaited, "linearizability", "a replica is restored during a removal", removal_meets_recovery},
    {Bug::recovered_from_majority, "reads", "two of five replicas lose the same write", two_of_five_recover},
});

}  // namespace

std::span<const PlantedHistory> agreement_histories() { return agreement; }

}  // namespace starling::sim
