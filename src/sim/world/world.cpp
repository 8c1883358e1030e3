#include "sim/world/world.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace starling::sim {

World::World(WorldConfig config)
    : config_(std::move(config)),
      random_(config_.seed),
      agenda_(config_.agenda ? config_.agenda : std::make_shared<Agenda>()),
      network_(*agenda_, Random(random_.next() + config_.schedule)) {
  for (std::size_t i = 0; i < config_.hosts; ++i) {
    add_host();
    if (i + config_.spare >= config_.hosts) retired_.insert(i);
  }
}

Address World::address_of(std::size_t host) {
  const auto byte = [](std::size_t number) { return static_cast<std::uint8_t>(number); };
  return {.ip = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 10, 0, byte(host / 200), byte(host % 200 + 1)},
          .port = 4702};
}

Host& World::add_host(std::vector<Address> seeds) {
  node::Config node = config_.node;
  node.name = fmt::format("n{}", hosts_.size());
  if (config_.zones != 0) node.zone = fmt::format("z{}", hosts_.size() % config_.zones);
  if (config_.machines != 0) node.machine = fmt::format("m{}", hosts_.size() % config_.machines);
  node.peer = address_of(hosts_.size());
  node.client = node.peer;
  node.client.port = 4701;
  node.init = seeds.empty() ? node::InitMode::never : node::InitMode::automatic;
  node.seeds = std::move(seeds);
  hosts_.push_back(std::make_unique<Host>(*agenda_, network_, trace_, std::move(node), random_.fork()));
  // Uploads of different sites need different ids.
  hosts_.back()->gateway()->random = [ids = Random(hosts_.size() + (config_.site << 32))]() mutable { return ids.next(); };
  hosts_.back()->call_site = [this](HostIndex caller, port::SiteCall call, Host::SiteAnswered answered) {
    if (call_site) return call_site(caller, std::move(call), std::move(answered));
    agenda_->after(1ms, [answered] { answered(fail(ErrorCode::unavailable, "there is no other site")); });
  };
  if (config_.engine != EngineKind::memory) hosts_.back()->disk().use(config_.engine);
  hosts_.back()->disk().send(config_.sending);
  if (config_.schedule != 0) hosts_.back()->disk().draw_delays_from(Random(~config_.schedule * hosts_.size()));
  if (config_.cold) hosts_.back()->disk().make_cold();
  return *hosts_.back();
}

void World::start_all() {
  for (auto& host : hosts_)
    if (in_service(host->index())) host->start();
}

void World::retire(HostIndex host) {
  retired_.insert(host);
  hosts_[host]->kill();
}

void World::put_to_use(HostIndex host) {
  retired_.erase(host);
  hosts_[host]->start();
}

bool World::run_until(const std::function<bool()>& condition, Duration at_most) {
  const Instant end = now() + at_most;
  while (!condition()) {
    if (now() >= end) return false;
    run_for(10ms);
  }
  return true;
}

std::optional<port::ClientReply> World::ask(std::size_t host, port::ClientRequest request) {
  struct Waiting {
    bool answered{};
    std::optional<port::ClientReply> reply;
  };
  auto waiting = std::make_shared<Waiting>();
  hosts_[host]->ask(std::move(request), [waiting](std::optional<port::ClientReply> reply) {
    waiting->answered = true;
    waiting->reply = std::move(reply);
  });
  const Instant end = now() + 30s;
  while (!waiting->answered && agenda_->step(end)) {
  }
  return waiting->reply;
}

bool World::found() {
  port::InitRequest request;
  for (const auto& host : hosts_)
    if (in_service(host->index())) request.peers.push_back(host->peer());
  const auto reply = ask(0, std::move(request));
  return reply && std::holds_alternative<port::InitReply>(*reply) && run_until([&] { return all_ready(); }, 30s);
}

void World::cut(HostIndex a, HostIndex b) {
  network_.links().block(a, b);
  network_.links().block(b, a);
}

void World::tell_who_moved() {
  std::vector<Address> addresses;
  bool moved = false;
  for (HostIndex host = 0; host < hosts(); ++host) {
    if (in_service(host)) addresses.push_back(this->host(host).peer());
    moved |= this->host(host).peer() != address_of(host);
  }
  if (!moved) return;
  seeds_ = addresses;
  for (const auto& host : hosts_) host->resolve_seeds(addresses);
}

void World::seed_with_aliases() {
  for (const auto& one : hosts_) {
    std::vector<Address> seeds = one->config().seeds;
    for (const auto& other : hosts_)
      if (other->ready()) seeds.push_back(Network::alias_of(other->peer()));
    if (one->ready()) one->resolve_seeds(seeds);
  }
}

bool World::is_known_to_seeds(HostIndex host) const {
  return hosts_[host]->peer() == address_of(host) || std::ranges::count(seeds_, hosts_[host]->peer()) > 0;
}

void World::scrub(HostIndex index) {
  Host& damaged = host(index);
  if (!damaged.disk().may_be_damaged() || !in_service(index)) return;
  const NodeId before = damaged.id();
  damaged.kill();
  damaged.disk().check_at_start();
  damaged.start();
  if (damaged.up() && damaged.id() == before) return damaged.disk().on_scrubbed();
  if (damaged.disk().ailment() != Ailment::none) return;
  damaged.kill();
  damaged.disk().wipe();
  note({.host = index, .until = now(), .shows = now(), .silent = true});
}

void World::heal() {
  ++heals_;
  network_.links().mend_all();
  for (auto& host : hosts_) host->thaw();
  start_all();
}

bool World::all_ready() const {
  return std::ranges::all_of(hosts_, [this](const auto& host) { return host->ready() || !in_service(host->index()); });
}

std::string World::misjudgement() {
  std::set<NodeId> running;
  for (const auto& host : hosts_)
    if (host->up()) running.insert(host->id());
  for (const auto& host : hosts_) {
    if (!host->up()) continue;
    const auto reply = ask(host->index(), port::MembersRequest{});
    const auto* members = reply ? std::get_if<port::MembersReply>(&*reply) : nullptr;
    if (!members) return fmt::format("n{} does not say whom it sees", host->index());
    std::map<NodeId, wire::MemberState> seen;
    for (const auto& member : members->members) seen[member.update.node] = member.update.state;
    for (const auto& other : hosts_) {
      const auto found = seen.find(other->id());
      const bool known = found != seen.end();
      if (running.contains(other->id())) {
        if (!known || found->second != wire::MemberState::alive)
          return fmt::format("n{} does not see that n{} is alive", host->index(), other->index());
      } else if (known && found->second < wire::MemberState::dead) {
        return fmt::format("n{} does not see that n{} is gone", host->index(), other->index());
      }
    }
  }
  return {};
}

}  // namespace starling::sim
