#pragma once

#include <deque>
#include <set>
#include <string>
#include <vector>

#include "base/ensure.hpp"
#include "sim/check/checker.hpp"
#include "sim/dump.hpp"
#include "sim/monitors/ledger.hpp"
#include "sim/workloads/clients.hpp"
#include "sim/world/linked_worlds.hpp"

namespace starling::sim {

/// Founded clusters that are not linked yet, with one history for all their clients:
///
///     SitesScene scene;
///     scene.link_all();
///     const OpId value = scene.put(0, key);
///     REQUIRE(scene.wait({0, 1}));
///     CHECK(scene.get(1, key).values == std::set{value});
///     CHECK(scene.problems() == "");
struct SitesScene : LinkedWorlds {
  struct Site {
    Site(WorldConfig config, History& history) : world(std::move(config)), clients(world, {.keys = 40}, history) {}

    World world;
    Ledger ledger{world.losses()};
    Clients clients;
  };

  explicit SitesScene(std::size_t count = 2, const WorldConfig& config = small_site()) : LinkedWorlds(config.seed) {
    while (sites() < count) add_site(config);
  }

  static WorldConfig small_site() {
    WorldConfig config;
    config.node.partitions = 8;
    return config;
  }

  void add_site(WorldConfig config) {
    config.seed += 1000 * sites();
    Site& added = site.emplace_back(next_site(std::move(config)), history);
    wan().attach(added.world);
    for (HostIndex host = 0; host < added.world.hosts(); ++host)
      added.world.host(host).disk().on_committed = std::bind_front(&Ledger::on_committed, &added.ledger);
    added.world.on_rolled_back = [&added] { added.ledger.forget_rings(); };
    added.world.start_all();
    ensure(added.world.found(), "a site is founded");
    run_for(2s);
  }

  void run_for(Duration length) { world(0).run_for(length); }
  bool run_until(const std::function<bool()>& condition, Duration at_most) {
    return world(0).run_until(condition, at_most);
  }

  /// Returns the reply of some node of the site.
  template <class Reply>
  Result<Reply> request(SiteIndex at, port::ClientRequest what) {
    auto reply = ask(at, std::move(what));
    if (!reply) return std::unexpected(reply.error());
    return std::get<Reply>(*std::move(reply));
  }

  Result<> link(Route route) {
    return finish([&](const Done& done) { add(route, done); });
  }
  /// Links all sites in both directions. Site 0 becomes the home of atomic keys.
  void link_all() {
    for (SiteIndex from = 0; from < sites(); ++from)
      for (SiteIndex to = 0; to < sites(); ++to)
        if (from != to) demand(link({from, to}));
    wait_all();
  }
  Result<> wait(Route route, Duration at_most = 60s) {
    return finish([&](const Done& done) { LinkedWorlds::wait(route, route.to, now() + at_most, done); });
  }
  void wait_all() {
    for (const Route route : linkage().links) demand(wait(route));
  }
  /// Pauses, resumes, suspends or removes the link and the consumer `other` at one site.
  void change(SiteIndex at, ring::SitesChange::Kind kind, SiteIndex other) {
    demand(finish([&](const Done& done) { LinkedWorlds::change(at, kind, other, done); }));
  }
  /// Cuts a site off from all others, until mend_all().
  void isolate(SiteIndex one) {
    for (SiteIndex other = 0; other < sites(); ++other) {
      if (other == one) continue;
      cut({one, other});
      cut({other, one});
    }
  }

  /// Runs an operation at a majority, through the first node that is ready. Keys are numbered as in world/keys.hpp.
  /// Unless `blind`, a write has the context that this site's client got last.
  OpId run(SiteIndex at, Op op, bool blind = true) {
    HostIndex host = 0;
    while (host + 1 < world(at).hosts() && !world(at).host(host).ready()) ++host;
    op.client = Clients::no_habits;
    op.strength = Op::Strength::majority;
    const OpId id = site[at].clients.submit(std::move(op), host, blind);
    run_until([&] { return history.ops[id].outcome != Outcome::pending; }, 30s);
    if (history.ops[id].outcome != Outcome::done) failures.push_back({"availability", history.ops[id].words});
    return id;
  }
  const Op& get(SiteIndex at, std::size_t key) { return history.ops[run(at, {.kind = Op::Kind::get, .key = key})]; }
  OpId put(SiteIndex at, std::size_t key) { return run(at, {.kind = Op::Kind::put, .key = key}); }
  OpId remove(SiteIndex at, std::size_t key) { return run(at, {.kind = Op::Kind::remove, .key = key, .unread = true}); }

  /// Returns how often the nodes of a site have given this notice.
  std::uint64_t noticed(SiteIndex at, port::NoticeKind kind) {
    std::uint64_t times = 0;
    for (HostIndex host = 0; host < world(at).hosts(); ++host) times += world(at).host(host).noticed(kind);
    return times;
  }

  /// Records a failure as a violation.
  void demand(const auto& result) {
    if (!result) failures.push_back({"liveness", result.error().message});
  }

  Ending ending() {
    Ending end{.clocks = {.uncertainty = 100ms}, .linkage = linkage()};
    for (Site& one : site) {
      const std::size_t members = one.world.config().hosts - one.world.config().spare;
      end.sites.push_back({std::min<std::size_t>(members, 3), one.world.losses(), {}});
    }
    return end;
  }
  /// Judges the answers and commits so far.
  std::vector<Violation> violations() {
    std::vector<Violation> all = check(history, ending());
    for (Site& one : site) all.insert(all.end(), one.ledger.violations().begin(), one.ledger.violations().end());
    all.insert(all.end(), failures.begin(), failures.end());
    return all;
  }
  /// Returns the violations as text.
  std::string problems() {
    std::string text;
    for (const Violation& one : violations()) text += one.rule + ": " + one.what + "\n";
    return text;
  }

  History history;
  std::deque<Site> site;
  std::vector<Violation> failures;
};

}  // namespace starling::sim
