#include "sim/link_run.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/printable.hpp"
#include "sim/check/convergence.hpp"
#include "sim/check/story.hpp"
#include "sim/settling.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {

namespace {

std::string title_of(const char* command, Route route) {
  return fmt::format("{} from site {} to site {}", command, route.from, route.to);
}

std::string periods_of(const std::vector<Linkage::Period>& periods, Route route) {
  const auto seconds = [](Instant at) {
    return at == unbounded ? "" : fmt::format("{:.2f}", std::chrono::duration<double>(at.since_start).count());
  };
  std::string text;
  for (const Linkage::Period& one : periods)
    if (one.route == route) text += fmt::format(" {}-{}", seconds(one.since), seconds(one.until));
  return text;
}

/// Runs `cluster recover` whenever the status advises it, as it does when most nodes know of their rollback.
void keep_readmitting(LinkedWorlds& worlds, SiteIndex site) {
  worlds.agenda().after(3s, [&worlds, site] { keep_readmitting(worlds, site); });
  if (worlds.linkage().rollbacks.empty()) return;
  worlds.ask(site, port::StatusRequest{}, [&worlds, site](const Result<port::ClientReply>& reply) {
    const auto advises_it = [](const port::Problem& one) { return one.advice.contains("kvcli cluster recover"); };
    if (!reply || std::ranges::none_of(std::get<port::StatusReply>(*reply).problems, advises_it)) return;
    const port::ChangeRequest recover{.kind = port::ChangeRequest::Kind::remove, .force = true};
    worlds.command(site, recover, [](const Result<>&) {});
  });
}

/// Follows the advice of the status: a recovering partition waits for all its replicas.
void remove_lost_members(World& world) {
  for (HostIndex host = 0; host < world.hosts(); ++host) {
    if (!world.host(host).ready()) continue;
    const port::ChangeRequest removal = forced_removal_of_the_lost(world, *ring_at(world, host));
    if (!removal.nodes.empty()) world.ask(host, removal);
    return;
  }
}

}  // namespace

LinkRun::LinkRun(SitesSetting setting, LinkedWorlds& worlds, std::vector<Violation>& violations)
    : setting_(std::move(setting)),
      worlds_(worlds),
      violations_(violations),
      random_(~setting_.trial.seed * 151),
      homes_(worlds, setting_.trial.seed) {
  worlds_.wan().round_trip = setting_.round_trip;
  if (!setting_.links_late) add_links();
}

SiteTerrain LinkRun::terrain() {
  const auto promote = [this](SiteIndex site, bool force) {
    homes_.promote(site, force, [this, force](const Result<>& moved) {
      promoted_[force ? "promoted_by_force" : "promoted"] += moved ? 1 : 0;
    });
  };
  return {setting_.links, setting_.rolls_back, promote, !setting_.links_late};
}

void LinkRun::start(Instant until) {
  until_ = until;
  keep_adding(1ms * static_cast<int>(random_.below(25'000)));
  for (const Route route : setting_.links) keep_waiting(route);
  if (setting_.rolls_back) keep_readmitting(worlds_, *setting_.rolls_back);
  // Until it is linked, each site is its own home.
  homes_.start(until, setting_.links_late ? 1 : setting_.sites);
}

void LinkRun::keep_adding(Duration pause) {
  worlds_.agenda().after(pause, [this, next = added_] {
    if (next == setting_.links.size() || worlds_.now() >= until_) return;
    worlds_.add(setting_.links[next], [this, next](const Result<>& added) {
      if (added && worlds_.now() < until_) added_ = next + 1;
      keep_adding(500ms);
    });
  });
}

void LinkRun::keep_waiting(Route route) {
  worlds_.agenda().after(1ms * static_cast<int>(random_.below(3000)), [this, route] {
    if (worlds_.now() >= until_) return;
    // A node that has missed the addition of a link would wait only for the other direction.
    if (!worlds_.is_known_to_all(route)) return keep_waiting(route);
    worlds_.wait(route, random_.chance(1, 4) ? route.from : route.to, worlds_.now() + 10s,
                 [this, route](const Result<>&) { keep_waiting(route); });
  });
}

bool LinkRun::insist(const char* rule, const std::string& what, const std::function<Result<>()>& attempt) {
  for (const Instant end = worlds_.now() + setting_.trial.recovery;; worlds_.world(0).run_for(500ms)) {
    const Result<> result = attempt();
    if (result) return true;
    for (SiteIndex site = 0; site < worlds_.sites(); ++site) worlds_.world(site).start_all();
    if (worlds_.now() < end) continue;
    violations_.push_back({rule, fmt::format("{}: {}", what, result.error().message)});
    return false;
  }
}

bool LinkRun::insist(const std::string& what, const std::function<void(LinkedWorlds::Done)>& command) {
  return insist("liveness", what, [&] { return worlds_.finish(command); });
}

bool LinkRun::add_links() {
  for (; added_ < setting_.links.size(); ++added_) {
    const Route route = setting_.links[added_];
    if (!insist(title_of("link add", route), [&](const auto& done) { worlds_.add(route, done); })) return false;
  }
  return true;
}

Result<> LinkRun::restore_links() {
  if (Result<> resumed = worlds_.resume_paused(); !resumed) return resumed;
  for (const Route route : std::span(setting_.links).first(added_)) {
    if (worlds_.is_known_to_all(route)) continue;
    if (Result<> added = worlds_.finish([&](const auto& done) { worlds_.add(route, done); }); !added) return added;
  }
  return {};
}

bool LinkRun::resume() {
  if (!insist("liveness", "link resume", [this] { return restore_links(); }) || !add_links()) return false;
  if (homes_.promotions().empty()) return true;
  SiteIndex home = random_.below(setting_.sites);
  return insist("link promote", [&](const auto& done) {
    // An order to suspend that was in doubt may have taken effect since.
    if (const Result<> restored = restore_links(); !restored) return done(restored);
    if (!setting_.is_mesh()) home = (home + 1) % setting_.sites;  // it may have no link from the present home
    homes_.promote(home, false, done);
  });
}

bool LinkRun::wait_for_all() {
  return std::ranges::all_of(setting_.links, [this](Route route) {
    return insist(title_of("link wait", route), [&](const LinkedWorlds::Done& done) {
      // An order to suspend or remove that was in doubt may take effect late.
      if (const Result<> restored = restore_links(); !restored) return done(restored);
      worlds_.wait(route, route.to, worlds_.now() + 30s, done);
    });
  });
}

Dump LinkRun::exchange(const std::set<std::size_t>& keys) {
  Dump all;
  const Instant recovered_by = worlds_.now() + setting_.trial.recovery / 2;
  const auto read_sites = [&]() -> Result<> {
    all = {};
    for (SiteIndex site = 0; site < worlds_.sites(); ++site) {
      Dump one = dump(worlds_.world(site), keys);
      const bool is_settled = worlds_.world(site).all_ready() && converged(one);
      std::ranges::move(one.holdings, std::back_inserter(all.holdings));
      std::ranges::move(one.violations, std::back_inserter(all.violations));
      all.at = one.at;
      if (one.recovering && worlds_.now() >= recovered_by) remove_lost_members(worlds_.world(site));
      if (!is_settled) return fail(ErrorCode::unavailable, fmt::format("those of site {} differ", site));
    }
    return {};
  };
  // A write that only a minority has is no concern of `link wait`.
  if (!insist("convergence", "replicas", read_sites)) return all;
  if (!wait_for_all() || (!setting_.is_mesh() && !wait_for_all())) return {};
  // The expiry sweeps go on writing.
  for (const Instant end = worlds_.now() + setting_.trial.recovery;; worlds_.world(0).run_for(300ms)) {
    if (!insist("convergence", "replicas", read_sites)) return all;
    Verdict verdict;
    check_agreement(all.holdings, worlds_.linkage(), verdict);
    const std::vector<Violation> differences = verdict.take();
    if (differences.empty()) return all;
    if (worlds_.now() < end) continue;
    violations_.push_back(differences.front());
    return all;
  }
}

Result<> LinkRun::find_suspension() {
  for (SiteIndex site = 0; site < worlds_.sites(); ++site)
    for (HostIndex host = 0; host < worlds_.world(site).hosts(); ++host)
      if (const ring::Policy* policy = worlds_.world(site).host(host).policy();
          policy != nullptr && (std::ranges::any_of(policy->sites.links, &ring::Link::suspended) ||
                                std::ranges::any_of(policy->sites.consumers, &ring::Consumer::suspended)))
        return fail(ErrorCode::unavailable, host_label(site, host) + " still has one");
  return {};
}

Result<> LinkRun::verify_link(Route route) {
  port::LinkVerifyRequest request{Wan::name_of(route.from)};
  for (;;) {
    const auto reply = worlds_.ask(route.to, request);
    if (!reply) return std::unexpected(reply.error());
    const auto& part = std::get<port::LinkVerifyReply>(*reply);
    if (!part.differences.empty())
      violations_.push_back({"sites agree", fmt::format("{} names the key {}", title_of("link verify", route),
                                                        printable(part.differences.front().key))});
    if (part.cursor.empty()) return {};
    request.cursor = part.cursor;
  }
}

void LinkRun::verify() {
  insist("liveness", "a suspension ends by itself", [this] { return find_suspension(); });
  SiteIndex home = 0;
  insist("liveness", "one site takes writes", [&]() -> Result<> {
    std::size_t homes = 0;
    std::string refusals;
    for (SiteIndex site = 0; site < setting_.sites; ++site) {
      const AtomicOp put = homes_.run(site, {.kind = AtomicOp::Kind::put, .key = HomeClients::spare_key});
      refusals += put.attempts.back().words + ". ";
      if (!put.answer.applied) continue;
      home = site;
      ++homes;
    }
    if (homes == 1) return {};
    return fail(ErrorCode::unavailable, fmt::format("{} do. {}", homes, refusals));
  });
  for (const Route route : setting_.links)
    if (route.from == home) insist("copies", title_of("the copy", route), [&] { return homes_.compare(route); });
  if (!setting_.is_mesh()) return;
  const Route route = setting_.links[random_.below(setting_.links.size())];
  insist("liveness", title_of("link verify", route), [&] { return verify_link(route); });
}

std::string LinkRun::check(const Clocks& clocks, const std::vector<Instant>& votes_lost,
                           const std::vector<Fault>& faults, Verdict& verdict) {
  AtomicHistory history = homes_.history();
  AtomicTolerance tolerance{clocks};
  Instant lost_at_home = votes_lost.at(0);
  for (const Promotion& one : homes_.promotions()) lost_at_home = std::min(lost_at_home, votes_lost.at(one.site));
  for (std::size_t key = 0; key <= HomeClients::spare_key; ++key) tolerance.rollbacks[key] = lost_at_home;
  // A site that has only ever had copies can spoil only its own reads.
  std::erase_if(history, [&](const AtomicOp& op) {
    return op.kind == AtomicOp::Kind::get && op.ended() >= votes_lost.at(op.site) && op.ended() < lost_at_home;
  });
  Verdict own;
  check_homes(history, homes_.promotions(), worlds_.linkage(), tolerance, own);
  verdict.coverage.add(own.coverage);
  const std::vector<Violation> found = own.take();
  if (found.empty()) return {};
  verdict.report(found.front().rule, found.front().key, found.front().what);
  std::set<OpId> of_key;
  for (OpId id = 0; id < history.size(); ++id)
    if (history[id].key == found.front().key && history[id].outcome() != Outcome::refused) of_key.insert(id);
  return story_of(history, of_key, faults);
}

void LinkRun::count(PathCounts& paths) const {
  paths.insert(promoted_.begin(), promoted_.end());
  paths[setting_.sites == 2 ? "two_sites" : "three_sites"] = 1;
  paths["not_fully_linked"] = setting_.is_mesh() ? 0 : 1;
  paths["linked_late"] = setting_.links_late ? 1 : 0;
  paths["link_waits"] = worlds_.linkage().waits.size();
}

std::string LinkRun::text() const {
  std::string lines = "  " + setting_.text() + "\n";
  for (const Route route : setting_.links)
    lines += fmt::format("  {}>{} linked:{}; waits:{}\n", route.from, route.to,
                         periods_of(worlds_.linkage().awaited, route), periods_of(worlds_.linkage().waits, route));
  return lines;
}

}  // namespace starling::sim
