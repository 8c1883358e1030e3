#include "sim/faults/site_faults.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "base/ensure.hpp"
#include "sim/faults/fault_kinds.hpp"

namespace starling::sim {

namespace {

Fault site_cut(LinkedWorlds& worlds, Route route, Choices& random) {
  std::vector<Route> ways{route, {route.to, route.from}};
  if (random.chance(1, 4)) ways = {ways[random.below(2)]};
  return {.what = fmt::format("nothing gets from site {} to site {}{}", ways[0].from, ways[0].to,
                              ways.size() > 1 ? " or back" : ""),
          .mended = "the cut ends",
          .begin =
              [&worlds, ways](World&) {
                for (const Route way : ways) worlds.cut(way);
              },
          .end =
              [&worlds, ways](World&) {
                for (const Route way : ways) worlds.mend(way);
              }};
}

Fault long_site_link(Links& ways, Route route, Duration delay) {
  return {.what = fmt::format("the way from site {} takes {} ms longer", route.from, delay / 1ms),
          .mended = "no more",
          .begin = [=, &ways](World&) { ways.slow_down(route.from, route.to, delay); },
          .end = [=, &ways](World&) { ways.speed_up(route.from, route.to, delay); }};
}

Fault narrow_site_link(Links& ways, Route route, std::uint64_t rate) {
  return {.what = fmt::format("the way from site {} carries {} bytes per second", route.from, rate),
          .mended = "no more",
          .begin = [=, &ways](World&) { ways.limit(route.from, route.to, rate); },
          .end = [=, &ways](World&) { ways.limit(route.from, route.to, 0); }};
}

Fault site_loss(LinkedWorlds& worlds) {
  return {.what = "all nodes are killed",
          .mended = "they start",
          .begin = [&worlds](World& world) { worlds.kill(world.config().site); },
          .end = [](World& world) { world.start_all(); }};
}

Fault site_rollback(LinkedWorlds& worlds, bool is_declared) {
  const auto snapshot = std::make_shared<LinkedWorlds::Snapshot>();
  return {.what = "a snapshot is taken of all disks",
          .mended = is_declared ? "all nodes start from it, with --restored" : "all nodes start from it",
          .begin = [&worlds, snapshot](World& world) { *snapshot = worlds.snapshot(world.config().site); },
          .end =
              [&worlds, snapshot, is_declared](World& world) {
                for (HostIndex host = 0; is_declared && host < world.hosts(); ++host)
                  world.host(host).disk().announce_restores();
                worlds.roll_back(*snapshot);
              }};
}

Fault suspension(LinkedWorlds& worlds, SiteIndex other) {
  const LinkedWorlds::Done ignore = [](const Result<>&) {};
  return {
      .what = fmt::format("an operator suspends site {}", other),
      .mended = "the operator resumes it",
      .begin = [=, &worlds](
                   World& world) { worlds.change(world.config().site, ring::SitesChange::Kind::pause, other, ignore); },
      .end = [=, &worlds](World& world) { worlds.resume(world.config().site, other, ignore); }};
}

Fault promotion(const SiteTerrain& terrain, bool force) {
  return {.what = force ? "an operator moves the home here by force" : "an operator moves the home here",
          .mended = "nothing more",
          .begin = [promote = terrain.promote, force](World& world) { promote(world.config().site, force); },
          .end = [](World&) {}};
}

Fault site_clock(Choices& choices) {
  const auto size =
      std::chrono::ceil<std::chrono::milliseconds>(Draw{choices}.up_to(choices.chance(1, 2) ? Duration(2h) : 30s));
  const auto by = choices.chance(2, 3) ? size : -size;
  const auto jump = [](std::chrono::milliseconds way, World& world) {
    for (HostIndex host = 0; host < world.hosts(); ++host) world.host(host).clock().jump(way);
  };
  return {.what = fmt::format("all wall clocks jump by {} ms", by.count()),
          .mended = "they jump back",
          .begin = std::bind_front(jump, by),
          .end = std::bind_front(jump, -by)};
}

Fault full_site() {
  const auto ail = [](Ailment ailment, World& world) {
    for (HostIndex host = 0; host < world.hosts(); ++host)
      if (ailment == Ailment::none || world.in_service(host)) world.host(host).disk().ail(ailment);
  };
  return {.what = "all disks are full",
          .mended = "they have space again",
          .begin = std::bind_front(ail, Ailment::full),
          .end = std::bind_front(ail, Ailment::none)};
}

/// The link in the other direction stays, or each site would become the home.
Fault relinking(LinkedWorlds& worlds, Route route) {
  return {.what = fmt::format("an operator removes the link from site {}", route.from),
          .mended = "the operator adds it again",
          .begin = [&worlds, route](World&) { worlds.remove(route, [](const Result<>&) {}); },
          .end = [&worlds, route](World&) { worlds.add(route, [](const Result<>&) {}); }};
}

Fault wrong_answers(Wan& wan, Route route) {
  return {.what = fmt::format("many answers of site {} are wrong", route.from),
          .mended = "no more",
          .begin = [&wan, route](World&) { wan.falsified.insert(route); },
          .end = [&wan, route](World&) { wan.falsified.erase(route); }};
}

bool is_mutual(Route route, const SiteTerrain& terrain) {
  return std::ranges::count(terrain.links, route) > 0 &&
         std::ranges::count(terrain.links, Route{route.to, route.from}) > 0;
}

/// Returns a fault at the site `route.to`, without its times.
Fault make_site_fault(FaultKind kind, Route route, Choices& choices, LinkedWorlds& worlds, const SiteTerrain& terrain) {
  Fault fault = [&] {
    switch (kind) {
      case FaultKind::site_cut: return site_cut(worlds, route, choices);
      case FaultKind::long_site_link: return long_site_link(worlds.wan().ways(), route, Draw{choices}.up_to(2s));
      case FaultKind::narrow_site_link: return narrow_site_link(worlds.wan().ways(), route, 2000U << choices.below(6));
      case FaultKind::site_loss: return site_loss(worlds);
      case FaultKind::site_rollback: return site_rollback(worlds, choices.chance(1, 3));
      case FaultKind::suspension: return suspension(worlds, route.from);
      case FaultKind::promotion: return promotion(terrain, choices.chance(1, 5));
      case FaultKind::site_clock: return site_clock(choices);
      case FaultKind::full_site: return full_site();
      case FaultKind::relinking: return relinking(worlds, route);
      case FaultKind::wrong_answers: return wrong_answers(worlds.wan(), route);
      default: ensure_failed("the fault is one between sites", std::source_location::current());
    }
  }();
  fault.kind = kind;
  fault.site = route.to;
  fault.subject = route.from;
  return fault;
}

}  // namespace

std::optional<Fault> build_site_fault(const FaultSpec& spec, LinkedWorlds& worlds, const SiteTerrain& terrain) {
  const bool is_possible =
      spec.kind == FaultKind::site_rollback ? terrain.rolls_back == spec.site : spec.subject != spec.site;
  if (!is_possible || spec.subject >= worlds.sites() || spec.site >= worlds.sites()) return std::nullopt;
  Choices choices(spec.choices);
  Fault fault = make_site_fault(spec.kind, {spec.subject, spec.site}, choices, worlds, terrain);
  fault.begins = worlds.now() + spec.begins;
  fault.ends = worlds.now() + spec.ends;
  fault.choices = spec.choices;
  return choices.fits() ? std::optional(std::move(fault)) : std::nullopt;
}

std::vector<Fault> draw_site_faults(Random& random, LinkedWorlds& worlds, const SiteTerrain& terrain, Duration length) {
  Choices unrecorded(random);
  const Draw draw{.random = unrecorded};
  std::vector<Fault> faults;
  const auto add = [&](FaultKind kind, Route route) {
    Choices choices(random);
    Fault fault = make_site_fault(kind, route, choices, worlds, terrain);
    fault.choices = choices.take_record();
    const Duration lasts = draw.up_to(random.chance(1, 2) ? length * 3 / 4 : length / 5);
    fault.begins = worlds.now() + draw.up_to(length - lasts);
    fault.ends = fault.begins + lasts;
    faults.push_back(std::move(fault));
  };
  // Adds up to `most` faults of the kind, each at the end of some way between linked sites.
  const auto add_some = [&](FaultKind kind, std::uint32_t most) {
    for (std::uint32_t times = draw.up_to(most); times > 0; --times) {
      Route route = terrain.links[random.below(terrain.links.size())];
      if (random.chance(1, 2)) std::swap(route.from, route.to);
      add(kind, route);
    }
  };
  if (random.chance(2, 3)) add_some(FaultKind::site_cut, 3);
  if (random.chance(1, 3)) add_some(FaultKind::long_site_link, 3);
  if (random.chance(1, 3)) add_some(FaultKind::narrow_site_link, 2);
  if (random.chance(1, 5)) add_some(FaultKind::site_loss, 1);
  if (random.chance(1, 3)) add_some(FaultKind::suspension, 2);
  if (random.chance(1, 2)) add_some(FaultKind::promotion, 4);
  if (terrain.rolls_back) add(FaultKind::site_rollback, {*terrain.rolls_back, *terrain.rolls_back});
  if (random.chance(1, 6)) add_some(FaultKind::site_clock, 1);
  if (random.chance(1, 6)) add_some(FaultKind::full_site, 1);
  if (random.chance(1, 4)) add_some(FaultKind::wrong_answers, 2);
  if (const Route route = terrain.links[random.below(terrain.links.size())];
      is_mutual(route, terrain) && terrain.is_linked && random.chance(1, 4))
    add(FaultKind::relinking, route);
  return faults;
}

}  // namespace starling::sim
