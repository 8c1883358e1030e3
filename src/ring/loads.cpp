#include "ring/loads.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"

namespace starling::ring {

namespace {

/// Finds who gets exactly one place of every list ("is pinned"), whatever its weight says, because
/// of the bounds; all others share the rest by weight. Water-filling: at level x a weight of x
/// earns one place of every list, and what lies beyond a bound is cut off (or filled up). The
/// lower the level, the more places are earned; the right one earns `length` of each list.
class WaterLevel {
 public:
  WaterLevel(const Domains& domains, std::uint32_t length)
      : domains_(domains), one_each_(domains.zones.size() >= length) {
    std::vector<std::uint64_t> levels;
    for (const Domain& zone : domains.zones) levels.push_back(zone.weight);
    if (!one_each_)
      for (const Domain& machine : domains.machines) levels.push_back(machine.weight);
    std::ranges::sort(levels);
    // The bounds bite at these levels only. Between the one found and the next none begins to.
    const auto too_high = [&](std::uint64_t level) { return earned(level) < length * level; };
    const auto next = std::ranges::partition_point(levels, [&](std::uint64_t level) { return !too_high(level); });
    ensure(next != levels.begin(), "the lowest level fills every list");
    level_ = *std::prev(next);
  }

  bool pins_zone(const Domain& zone) const { return one_each_ ? zone.weight > level_ : zone.weight <= level_; }
  bool pins_machine(const Domain& machine) const { return !one_each_ && machine.weight > level_; }

 private:
  /// What all earn of each list at this level, times the level.
  std::uint64_t earned(std::uint64_t level) const {
    std::uint64_t sum = 0;
    for (const Domain& zone : domains_.zones) {
      if (one_each_) {
        sum += std::min(level, zone.weight);
        continue;
      }
      std::uint64_t of_zone = 0;
      for (const Domain& machine : domains_.machines_in(zone)) of_zone += std::min(level, machine.weight);
      sum += std::max(level, of_zone);
    }
    return sum;
  }

  const Domains& domains_;
  bool one_each_;  ///< a list has at most one member of each zone; else at least one
  std::uint64_t level_{};
};

/// Members that share out places among themselves by weight.
struct Sharers {
  std::uint64_t places{};
  std::uint64_t weight{};
  std::vector<std::size_t> members;

  void add(const Domain& machine) {
    for (std::size_t member = machine.first; member < machine.end; ++member) members.push_back(member);
    weight += machine.weight;
  }
  /// What falls to a part of the weight, in `whole` equal shares, rounded down and up.
  Bounds bounds(std::uint64_t part, std::uint64_t whole) const {
    const std::uint64_t earned = places * part;
    const std::uint64_t parts = weight * whole;
    return {.least = static_cast<std::uint32_t>(earned / parts),
            .most = static_cast<std::uint32_t>((earned + parts - 1) / parts)};
  }
};

/// Each member is in exactly one group: a pinned zone, a pinned machine by itself, or with all others.
std::vector<Sharers> groups_of(const Domains& domains, std::uint32_t partitions, std::uint32_t length) {
  const WaterLevel level(domains, length);
  std::vector<Sharers> groups;
  Sharers others{.places = std::uint64_t{partitions} * length, .members = {}};
  for (const Domain& zone : domains.zones) {
    Sharers within{.places = partitions, .members = {}};
    for (const Domain& machine : domains.machines_in(zone)) {
      if (level.pins_zone(zone)) {
        within.add(machine);
      } else if (level.pins_machine(machine)) {
        groups.push_back({.places = partitions, .members = {}});
        groups.back().add(machine);
        others.places -= partitions;
      } else {
        others.add(machine);
      }
    }
    if (within.members.empty()) continue;
    groups.push_back(std::move(within));
    others.places -= partitions;
  }
  if (!others.members.empty()) groups.push_back(std::move(others));
  return groups;
}

/// Rounding the running sum, not each share, keeps the total exact, and that of every zone within one.
void share_out(const Sharers& sharers, std::span<const Member> members, std::vector<std::uint32_t>& loads) {
  std::uint64_t passed = 0;
  std::uint64_t given = 0;
  for (const std::size_t sharer : sharers.members) {
    passed += members[sharer].weight;
    const std::uint64_t due = sharers.places * passed / sharers.weight;
    loads[sharer] = static_cast<std::uint32_t>(due - given);
    given = due;
  }
}

}  // namespace

FairBounds fair_bounds(std::span<const Member> members, const Domains& domains, std::uint32_t partitions,
                       std::uint32_t length) {
  FairBounds fair{.loads = std::vector<Bounds>(members.size()), .spread = std::vector<Bounds>(domains.zones.size())};
  for (const Sharers& sharers : groups_of(domains, partitions, length)) {
    for (const std::size_t sharer : sharers.members) fair.loads[sharer] = sharers.bounds(members[sharer].weight, 1);
    std::vector<std::uint64_t> weights(domains.zones.size());
    for (const std::size_t sharer : sharers.members) weights[domains.zone_of[sharer]] += members[sharer].weight;
    for (std::size_t z = 0; z < weights.size(); ++z) {
      // All groups of a zone but one fill whole places, so their bounds add up.
      const Bounds places = sharers.bounds(weights[z], partitions);
      fair.spread[z].least += places.least;
      fair.spread[z].most += places.most;
    }
  }
  return fair;
}

std::vector<std::uint32_t> fair_loads(std::span<const Member> members, const Domains& domains, std::uint32_t partitions,
                                      std::uint32_t length) {
  std::vector<std::uint32_t> loads(members.size());
  for (const Sharers& sharers : groups_of(domains, partitions, length)) share_out(sharers, members, loads);
  return loads;
}

}  // namespace starling::ring
