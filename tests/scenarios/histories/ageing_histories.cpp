#include <array>

#include "aged_scene.hpp"
#include "causal/codec.hpp"
#include "histories.hpp"
#include "restore_scene.hpp"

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
    const bool brings_it = merge != nullptr && BytesView(merge->object).contains("missed");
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

std::vector<Violation> replaced_write_comes_late() {
  AgedScene scene;
  const HostIndex first = scene.owners[0], lagging = scene.owners[2];
  scene.world.host(lagging).misses = [&](const wire::Message& message) {
    const auto* merge = std::get_if<wire::MergeRequest>(&message);
    return merge != nullptr && BytesView(merge->object).contains("replaced");
  };
  scene.write(first, {.value = "replaced"});
  const causal::Object late = scene.row(first);
  scene.ask<port::PutReply>(first, port::PutRequest{.key = *ring::Key::make("", "other"), .value = "v"});
  scene.write(scene.owners[1], {.value = "new", .context = scene.read(first).context, .w = all_replicas});
  scene.world.host(lagging).disk().submit({}, storage::Merge{{}, scene.key, causal::encode(late)});
  scene.world.run_for(20ms);
  if (scene.row(lagging).siblings.size() == 1) return {};
  return {{"durability", "a replaced value has returned"}};
}

constexpr std::size_t saved_keys = 60;

std::vector<Violation> increment_after_a_backup_under_load() {
  RestoreScene scene;
  scene.fill(saved_keys);
  const auto rewrite_all = [&, pages = 0]() mutable {
    if (pages++ == 0)
      for (std::size_t key = 0; key < saved_keys; ++key) scene.set(RestoreScene::source, key, "meanwhile");
  };
  const auto full = scene.back_up({}, rewrite_all);
  (void)scene.restore(full);
  (void)scene.restore(scene.back_up(full));
  return scene.demand_equal_sites(saved_keys);
}

bool is_selected(BytesView key) { return key.ends_with('1'); }

std::vector<Violation> rest_after_a_selection() {
  RestoreScene scene;
  scene.fill(saved_keys);
  const auto saved = scene.back_up();
  (void)scene.restore(saved, {}, is_selected);
  (void)scene.restore(saved);
  return scene.demand_equal_sites(saved_keys);
}

std::vector<Violation> link_after_two_full_backups() {
  RestoreScene scene;
  scene.fill(saved_keys);
  (void)scene.restore(scene.back_up());
  scene.erase(RestoreScene::source, 0);
  scene.run_for(10min);
  (void)scene.restore(scene.back_up());
  REQUIRE(scene.link({RestoreScene::source, RestoreScene::target}));
  scene.wait_all();
  return scene.demand_equal_sites(saved_keys);
}

std::vector<Violation> rest_after_the_operator_has_closed() {
  RestoreScene scene;
  scene.fill(saved_keys);
  const auto saved = scene.back_up();
  (void)scene.restore(saved, {}, is_selected);
  REQUIRE(scene.close_for_good());
  if (!scene.restore(saved)) REQUIRE(scene.restore(saved, backup::RestoreMode::missing));
  return scene.demand_equal_sites(saved_keys);
}

constexpr auto ageing = std::to_array<PlantedHistory>({
    {Bug::baselines_numbered, "durability", "a context outlives a rollback", context_from_before_a_rollback},
    {Bug::lower_entry_omitted, "durability", "a replica misses a write of a baseline", replica_below_the_baseline},
    {Bug::baseline_name_ignored, "durability", "a client keeps an old context", context_of_an_earlier_baseline},
    {Bug::stripped_before_adopted, "durability", "a replaced write comes late", replaced_write_comes_late},
    {Bug::highest_clock_saved, "durability", "keys change during a backup", increment_after_a_backup_under_load},
    {Bug::selection_closed, "durability", "a backup is restored in two parts", rest_after_a_selection},
    {Bug::closed_over_older_values, "durability", "a later backup lacks a key", link_after_two_full_backups},
    {Bug::joined_after_closing, "durability", "a selection is closed", rest_after_the_operator_has_closed},
});

}  // namespace

std::span<const PlantedHistory> ageing_histories() { return ageing; }

}  // namespace starling::sim
