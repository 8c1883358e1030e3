// One history for each rule about the attempts of a write, and about listings of writes that never take effect.
#include <array>

#include "../explored_cases.hpp"
#include "base/request_name.hpp"
#include "expiry_scene.hpp"
#include "histories.hpp"

namespace starling::sim {
namespace {

std::vector<Violation> explored(const std::string& name) {
  const Exploration result = explore(explored_cases().at(name), 2);
  return result.found ? result.found->violations : std::vector<Violation>();
}

port::PutRequest overwrite(const char* value, bool is_retry) {
  return {.value = value,
          .request_id = single_write | static_cast<std::uint64_t>(*value),
          .replace = true,
          .retry_age_ms = is_retry ? std::optional<std::uint64_t>(1) : std::nullopt};
}

std::vector<Violation> crossed_overwrites() {
  ExpiryScene scene;
  scene.write_alone(0, overwrite("a", false));
  scene.write_alone(1, overwrite("b", false));
  scene.write_alone(1, overwrite("a", true));
  scene.write_alone(0, overwrite("b", true));
  scene.heal();
  scene.read(0, all_replicas);
  scene.world.run_for(1s);
  if (scene.values(0, all_replicas).size() == 1) return {};
  return {{"no loss", "two overwrites have not left one value"}};
}

/// No running replica has ever held the attempt that the client has read.
std::vector<Violation> edit_of_a_stranded_attempt() {
  ExpiryScene scene;
  scene.write_alone(0, overwrite("a", false));
  const Bytes context = scene.read(0, one_replica).context;
  scene.write_alone(1, overwrite("a", true));
  scene.write_alone(2, {.value = "edited", .context = context});
  scene.start(1);
  scene.world.run_for(5s);
  return scene.demand("reads", 2, {"edited"});
}

constexpr auto attempts = std::to_array<PlantedHistory>({
    {Bug::replaced_overwrite_dropped, "no loss", "each of two retries replaces the other's first attempt",
     crossed_overwrites},
    {Bug::replaced_write_not_named, "reads", "an edit covers only a stranded attempt", edit_of_a_stranded_attempt},
    {Bug::replaced_attempt_shown, "antichain", "the explorer", [] { return explored("an edited overwrite"); }},
    {Bug::unapplied_retry_not_recorded, "linearizability", "the explorer",
     [] { return explored("an atomic put after a delete"); }},
    {Bug::unchosen_row_listed, "linearizability", "the explorer", [] { return explored("the feed of two claims"); }},
});

}  // namespace

std::span<const PlantedHistory> attempt_histories() { return attempts; }

}  // namespace starling::sim
