#include "sim/world/linked_worlds.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"

namespace starling::sim {

namespace {

constexpr Duration command_timeout = 90s;
constexpr Duration link_poll = 20ms;

/// Returns whether the policy of every ready node has the property.
bool all_policies(World& world, const std::function<bool(const ring::Sites&)>& has_property) {
  for (HostIndex host = 0; host < world.hosts(); ++host)
    if (world.host(host).ready() && !has_property(world.host(host).policy()->sites)) return false;
  return true;
}

}  // namespace

WorldConfig LinkedWorlds::next_site(WorldConfig config) const {
  config.site = sites();
  config.agenda = agenda_;
  return config;
}

void LinkedWorlds::ask(SiteIndex site, port::ClientRequest request,
                       std::function<void(Result<port::ClientReply>)> done) {
  World& cluster = world(site);
  HostIndex host = random_.below(cluster.hosts());
  for (std::size_t tried = 0; tried < cluster.hosts() && !cluster.host(host).ready(); ++tried)
    host = (host + 1) % cluster.hosts();
  const auto waiting = std::make_shared<decltype(done)>(std::move(done));
  const auto answer = [waiting](std::optional<port::ClientReply> reply) {
    const auto next = std::exchange(*waiting, nullptr);
    if (!next) return;
    if (!reply) return next(fail(ErrorCode::in_doubt, "there was no answer"));
    if (const auto* failure = std::get_if<port::Failure>(&*reply)) return next(std::unexpected(failure->error));
    next(*std::move(reply));
  };
  cluster.host(host).ask(std::move(request), answer);
  agenda_->after(command_timeout, [answer] { answer(std::nullopt); });
}

Result<port::ClientReply> LinkedWorlds::ask(SiteIndex site, port::ClientRequest request) {
  std::optional<Result<port::ClientReply>> result;
  ask(site, std::move(request), [&](Result<port::ClientReply> reply) { result = std::move(reply); });
  while (!result) agenda_->step(unbounded);
  return *std::move(result);
}

Result<> LinkedWorlds::finish(const std::function<void(Done)>& start) {
  std::optional<Result<>> result;
  start([&](Result<> outcome) { result = std::move(outcome); });
  while (!result) agenda_->step(unbounded);
  return *std::move(result);
}

std::string LinkedWorlds::name_at(SiteIndex site, SiteIndex other) {
  for (HostIndex host = 0; host < world(site).hosts(); ++host)
    for (HostIndex peer = 0; peer < world(other).hosts(); ++peer)
      if (world(site).host(host).ready() && world(other).host(peer).ready())
        return world(site).host(host).policy()->sites.name_of(world(other).host(peer).hello().cluster);
  return Wan::name_of(other);
}

void LinkedWorlds::command(SiteIndex site, port::ClientRequest request, const Done& done) {
  ask(site, std::move(request),
      [done](const Result<port::ClientReply>& reply) { done(reply ? Result<>() : std::unexpected(reply.error())); });
}

void LinkedWorlds::change(SiteIndex site, ring::SitesChange::Kind kind, SiteIndex other, const Done& done) {
  command(site, port::PolicyRequest{ring::policy_change({.kind = kind, .name = name_at(site, other)})}, done);
}

void LinkedWorlds::resume(SiteIndex site, SiteIndex other, const Done& done) {
  const std::string name = name_at(site, other);
  command(site, port::LinkResumeRequest{.name = name}, [=, this](const Result<>& resumed) {
    if (resumed || resumed.error().code != ErrorCode::invalid) return done(resumed);
    command(site, port::LinkResumeRequest{.name = name, .force = true}, done);
  });
}

void LinkedWorlds::add(Route route, const Done& done) {
  if (linkage_.links.insert(route).second)
    for (const bool counts_suspended : {true, false}) watch_link(route, counts_suspended, std::nullopt);
  command(
      route.to,
      port::LinkAddRequest{.name = Wan::name_of(route.from), .endpoint = Wan::endpoint_of(route.from), .force = true},
      done);
}

void LinkedWorlds::remove(Route route, const Done& done) {
  using Change = ring::SitesChange;
  const Change removal{.kind = Change::Kind::remove, .name = Wan::name_of(route.from), .scope = Change::Scope::link};
  command(route.to, port::PolicyRequest{ring::policy_change(removal)}, done);
}

void LinkedWorlds::wait(Route route, SiteIndex at, Instant deadline, const Done& done) {
  continue_wait({route, now(), deadline}, at, {}, done);
}

void LinkedWorlds::continue_wait(Linkage::Period period, SiteIndex at, Bytes cursor, const Done& done) {
  const SiteIndex other = at == period.route.to ? period.route.from : period.route.to;
  const port::LinkWaitRequest request{name_at(at, other), std::move(cursor)};
  ask(at, request, [=, this](const Result<port::ClientReply>& reply) {
    if (!reply) return done(std::unexpected(reply.error()));
    const auto& state = std::get<port::LinkWaitReply>(*reply);
    if (state.pending.empty()) {
      linkage_.waits.push_back({period.route, period.since, now()});
      return done({});
    }
    if (now() < period.until) return continue_wait(period, at, state.cursor, done);
    const auto& first = state.pending.front();
    done(fail(ErrorCode::timed_out, fmt::format("{} partitions {} {} are pending. {}", first.partitions,
                                                first.consumer ? "to" : "from", first.name, first.problem)));
  });
}

bool LinkedWorlds::is_known_to_all(Route route) {
  const std::string link = Wan::name_of(route.from);
  const std::string consumer = name_at(route.from, route.to);
  return all_policies(world(route.to), [&](const auto& known) { return known.find_link(link) != nullptr; }) &&
         all_policies(world(route.from), [&](const auto& known) { return known.find_consumer(consumer) != nullptr; });
}

Result<> LinkedWorlds::resume_paused() {
  for (SiteIndex site = 0; site < sites(); ++site) {
    for (SiteIndex other = 0; other < sites(); ++other) {
      const auto is_paused = [name = name_at(site, other)](const auto& one) { return one.name == name && one.paused; };
      const auto runs = [&](const ring::Sites& known) {
        return std::ranges::none_of(known.links, is_paused) && std::ranges::none_of(known.consumers, is_paused);
      };
      if (all_policies(world(site), runs)) continue;
      Result<> resumed = finish([&](const Done& done) { change(site, ring::SitesChange::Kind::resume, other, done); });
      if (!resumed) return resumed;
    }
  }
  return {};
}

void LinkedWorlds::watch_link(Route route, bool counts_suspended, std::optional<std::size_t> current) {
  std::vector<Linkage::Period>& periods = counts_suspended ? linkage_.awaited : linkage_.pulled;
  const bool exists = all_policies(world(route.to), [&](const ring::Sites& known) {
    const ring::Link* link = known.find_link(Wan::name_of(route.from));
    return link != nullptr && (counts_suspended || !link->suspended);
  });
  if (exists && !current) {
    current = periods.size();
    periods.push_back({route, now()});
  } else if (!exists && current) {
    periods[*current].until = now() - link_poll;
    current.reset();
  }
  agenda_->after(link_poll, [=, this] { watch_link(route, counts_suspended, current); });
}

void LinkedWorlds::cut(Route route) {
  wan_.ways().block(route.from, route.to);
  linkage_.cuts.push_back({route, now()});
}

void LinkedWorlds::mend(Route route) {
  const auto open = std::ranges::find_if(
      linkage_.cuts, [&](const Linkage::Period& one) { return one.route == route && one.until == unbounded; });
  ensure(open != linkage_.cuts.end(), "only a cut is mended");
  open->until = now();
  wan_.ways().unblock(route.from, route.to);
}

void LinkedWorlds::mend_all() {
  wan_.ways().mend_all();
  wan_.falsified.clear();
  for (Linkage::Period& one : linkage_.cuts) one.until = std::min(one.until, now());
}

void LinkedWorlds::kill(SiteIndex site) {
  for (HostIndex host = 0; host < world(site).hosts(); ++host) world(site).host(host).kill();
}

LinkedWorlds::Snapshot LinkedWorlds::snapshot(SiteIndex site) {
  Snapshot copy{site, now()};
  for (HostIndex host = 0; host < world(site).hosts(); ++host)
    copy.disks.push_back(world(site).host(host).disk().copy());
  return copy;
}

void LinkedWorlds::roll_back(const Snapshot& snapshot) {
  kill(snapshot.site);
  World& cluster = world(snapshot.site);
  for (HostIndex host = 0; host < snapshot.disks.size(); ++host)
    cluster.host(host).disk().restore(snapshot.disks[host]);
  linkage_.rollbacks.push_back({snapshot.site, snapshot.taken, now()});
  if (cluster.on_rolled_back) cluster.on_rolled_back();
  cluster.start_all();
}

}  // namespace starling::sim
