#include <array>

#include "histories.hpp"
#include "sim/erasure_check.hpp"

namespace starling::sim {
namespace {

std::vector<Violation> ordered_erasure() {
  World world({});
  world.start_all();
  if (!world.found()) return {{"scenario", "no cluster"}};
  Coverage coverage;
  const auto violation = check_erasure(world, {.is_ordered = true}, false, coverage);
  return violation ? std::vector{*violation} : std::vector<Violation>();
}

constexpr auto of_erasure = std::to_array<PlantedHistory>({
    {Bug::recycled_not_erased, "erased", "an erasure compacts full segments", ordered_erasure},
    {Bug::index_not_erased, "erased", "items are deleted after a clean restart", ordered_erasure},
    {Bug::remnants_not_awaited, "erased", "an erasure follows the deletes at once", ordered_erasure},
});

}  // namespace

std::span<const PlantedHistory> erasure_histories() { return of_erasure; }

}  // namespace starling::sim
