#include <array>

#include "aged_scene.hpp"
#include "histories.hpp"

namespace starling::sim {

namespace {

std::vector<Violation> context_from_before_a_rollback() {
  AgedScene scene;
  const auto young = scene.snapshot();
  scene.age(9);
  const Bytes context = scene.read(0).context;
  scene.roll_back(young);
  scene.write(0, {.value = "never read", .w = all_replicas});
  scene.age(15);
  scene.world.ask(0, port::PutRequest{.key = scene.key, .tombstone = true, .context = context});
  return scene.demand("durability", 0, {"never read"});
}

std::vector<Violation> replica_below_the_baseline() {
  AgedScene scene;
  scene.age(9);
  const HostIndex lagging = scene.owners[2];
  scene.world.host(lagging).misses = [&](const wire::Message& message) {
    const auto* merge = std::get_if<wire::MergeRequest>(&message);
    const bool brings_it = merge != nullptr && merge->object.contains("missed");
    return brings_it || std::holds_alternative<wire::PullReply>(message);
  };
  scene.write(scene.owners[0], {.value = "missed"});
  scene.age(4, 2);
  REQUIRE(scene.row(lagging).siblings.empty());
  scene.write(lagging, {.value = "concurrent"});
  return scene.demand("durability", lagging, {"concurrent", "missed"});
}

std::vector<Violation> context_of_an_earlier_baseline() {
  AgedScene scene;
  scene.age(9);
  scene.write(0, {.value = "read", .w = all_replicas});
  const Bytes context = scene.read(0).context;
  scene.age(3);
  scene.write(1, {.value = "concurrent", .w = all_replicas});
  scene.age(6);
  scene.world.ask(0, port::PutRequest{.key = scene.key, .value = "new", .context = context});
  return scene.demand("durability", 0, {"concurrent", "new"});
}

constexpr auto ageing = std::to_array<PlantedHistory>({
    {Bug::baselines_numbered, "durability", "a context outlives a rollback", context_from_before_a_rollback},
    {Bug::lower_entry_omitted, "durability", "a replica misses a write of a baseline", replica_below_the_baseline},
    {Bug::baseline_name_ignored, "durability", "a client keeps an old context", context_of_an_earlier_baseline},
});

}  // namespace

std::span<const PlantedHistory> ageing_histories() { return ageing; }

}  // namespace starling::sim
