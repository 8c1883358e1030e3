#include "sim/faults/faults.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "sim/faults/fault_kinds.hpp"
#include "sim/faults/orders.hpp"

namespace starling::sim {

namespace {

using Drawer = Fault (*)(const Draw&);

constexpr std::pair<FaultKind, Drawer> drawers[] = {
    {FaultKind::delay, delay},
    {FaultKind::loss, loss},
    {FaultKind::duplication, duplication},
    {FaultKind::reordering, reordering},
    {FaultKind::corruption, corruption},
    {FaultKind::clogged_link, clogged_link},
    {FaultKind::slow_link, slow_link},
    {FaultKind::partition, partition},
    {FaultKind::isolation, isolation},
    {FaultKind::one_way_partition, one_way_partition},
    {FaultKind::broken_connections, broken_connections},
    {FaultKind::forgotten_connections, forgotten_connections},
    {FaultKind::slow_disk, slow_disk},
    {FaultKind::stalled_disk, stalled_disk},
    {FaultKind::failing_disk, failing_disk},
    {FaultKind::full_disk, full_disk},
    {FaultKind::unreadable_disk, unreadable_disk},
    {FaultKind::kill, kill},
    {FaultKind::restart, restart},
    {FaultKind::blackout, blackout},
    {FaultKind::freeze, freeze},
    {FaultKind::move, move},
    {FaultKind::wipe, wipe},
    {FaultKind::restore, restore},
    {FaultKind::clone, clone},
    {FaultKind::drift, drift},
    {FaultKind::wall_jump, wall_jump},
    {FaultKind::upgrade, upgrade},
    {FaultKind::narrow_link, narrow_link},
    {FaultKind::corrupt_block, corrupt_block},
    {FaultKind::unreadable_block, unreadable_block},
    {FaultKind::lost_file, lost_file},
};
constexpr std::pair<FaultKind, Drawer> order_drawers[] = {
    {FaultKind::join, join},
    {FaultKind::leave, leave},
    {FaultKind::remove, remove},
    {FaultKind::replace, replace},
    {FaultKind::abort_change, abort_change},
    {FaultKind::ambush, ambush},
};
static_assert(std::size(drawers) + std::size(order_drawers) + 1 == fault_kinds);  // and replica_count

/// What a machine has acknowledged goes.
bool forgets(FaultKind kind) {
  using enum FaultKind;
  return kind == wipe || kind == restore || kind == clone || kind == remove || kind == corrupt_block ||
         kind == unreadable_block || kind == lost_file;
}

/// Most are short, so that much happens; some last for most of the run.
void draw_times(Draw& draw, Instant from, Duration length) {
  draw.begins = from + draw.up_to(length);
  draw.ends = draw.begins + draw.up_to(draw.random.chance(1, 3) ? length : length / 5);
}

Draw draw_on(const Terrain& terrain, Choices& choices) {
  return {.random = choices,
          .hosts = terrain.hosts,
          .spare = terrain.spare,
          .forgetful = terrain.forgetful,
          .reserves = terrain.reserves,
          .leavers = terrain.leavers,
          .machines = terrain.machines};
}

Fault make_fault(FaultKind kind, Drawer drawer, const Draw& draw) {
  Fault fault = drawer(draw);
  fault.kind = kind;
  fault.begins = draw.begins;
  fault.ends = draw.ends;
  fault.subject = draw.host;
  return fault;
}

/// Returns null if the kind cannot happen on this terrain.
Drawer drawer_of(FaultKind wanted, const Terrain& terrain) {
  for (const auto& [kind, drawer] : drawers)
    if (kind == wanted) return drawer;
  if (terrain.reserves.empty()) return nullptr;
  for (const auto& [kind, drawer] : order_drawers)
    if (kind == wanted) return drawer;
  return wanted == FaultKind::replica_count ? replica_count : nullptr;
}

}  // namespace

std::optional<Fault> build_fault(const FaultSpec& spec, const Terrain& terrain, Instant from) {
  const Drawer drawer = drawer_of(spec.kind, terrain);
  const bool is_host = spec.subject < terrain.hosts || std::ranges::count(terrain.reserves, spec.subject) > 0;
  if (drawer == nullptr || !is_host) return std::nullopt;
  Choices choices(spec.choices);
  Draw draw = draw_on(terrain, choices);
  draw.host = spec.subject;
  draw.begins = from + spec.begins;
  draw.ends = from + spec.ends;
  Fault fault = make_fault(spec.kind, drawer, draw);
  fault.choices = spec.choices;
  return choices.fits() ? std::optional(std::move(fault)) : std::nullopt;
}

std::vector<Fault> draw_faults(Random& random, const Terrain& terrain, Instant from, Duration length) {
  Choices choices(random);
  Draw draw = draw_on(terrain, choices);
  // Half of the kinds in some seeds, one or two in others: some failures take many faults, some only show without.
  const std::uint64_t one_in = 2ULL << random.below(4);
  std::multimap<Instant, Fault> faults;
  // Half of the faults enclose one of the times in `around`, and end soon after it.
  const auto add = [&](FaultKind kind, Drawer drawer, const std::vector<Instant>& around = {}) {
    for (std::uint32_t times = draw.up_to(4U); times > 0; --times) {
      draw_times(draw, from, length);
      if (!around.empty() && random.chance(1, 2)) {
        const Instant time = std::min(around[random.below(around.size())], from + length);
        draw.begins = std::max(from, time - draw.up_to(1s));
        draw.ends = time + draw.up_to(random.chance(1, 2) ? 50ms : 1s);
      }
      draw.host = random.below(terrain.hosts);
      if (!terrain.reserves.empty() && random.chance(1, 5))
        draw.host = terrain.reserves[random.below(terrain.reserves.size())];
      choices.take_record();  // of the times
      Fault fault = make_fault(kind, drawer, draw);
      fault.choices = choices.take_record();
      faults.emplace(draw.begins, std::move(fault));
    }
  };
  const auto is_survivable = [&](FaultKind kind) {
    return !forgets(kind) || (terrain.hosts >= can_miss_one && !terrain.keeps_state);
  };
  for (const auto& [kind, drawer] : drawers)
    if (random.chance(1, one_in) && is_survivable(kind)) add(kind, drawer);
  for (const auto& [kind, drawer] : order_drawers)
    if (!terrain.reserves.empty() && random.chance(1, 2) && is_survivable(kind)) add(kind, drawer);
  if (terrain.loses_state && terrain.hosts >= can_miss_one) {
    std::vector<Instant> ordered;
    for (const auto& [begins, fault] : faults)
      if (std::ranges::count(order_drawers, fault.kind, &std::pair<FaultKind, Drawer>::first) > 0)
        ordered.push_back(fault.ends);
    const bool by_damage = random.chance(1, 3);
    add(by_damage ? FaultKind::corrupt_block : FaultKind::restore, by_damage ? corrupt_block : restore, ordered);
  }
  if (terrain.changes_replica_count) add(FaultKind::replica_count, replica_count);
  std::vector<Fault> in_order;
  for (auto& [begins, fault] : faults) in_order.push_back(std::move(fault));
  return in_order;
}

void end_faults(World& world) {
  world.network().weather() = Weather{};
  for (HostIndex host = 0; host < world.hosts(); ++host) {
    world.host(host).disk().speed() = DiskSpeed{};
    world.host(host).disk().ail(Ailment::none);
    world.host(host).disk().stall(0s);
    world.host(host).clock().mend();
  }
  world.heal();
  world.tell_who_moved();
}

}  // namespace starling::sim
