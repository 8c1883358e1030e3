#include "sim/workloads/maintenance.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "sim/world/connection.hpp"

namespace starling::sim {

namespace {

port::NodeName host_name(HostIndex host) { return {fmt::format("n{}", host), {}}; }

}  // namespace

Maintenance::Maintenance(World& world, const Conditions& conditions, std::vector<HostIndex> reserves, Verdict& verdict)
    : world_(world),
      conditions_(conditions),
      reserves_(std::move(reserves)),
      verdict_(verdict),
      random_(world.random().fork()) {}

void Maintenance::start(Instant until, bool by_machine) {
  by_machine_ = by_machine;
  until_ = until;
  schedule();
}

void Maintenance::schedule() {
  const auto pause_ms = static_cast<std::int64_t>(random_.below(random_.chance(1, 2) ? 20 : 800));
  world_.agenda().after(1ms * pause_ms, [this] {
    if (world_.now() < until_) act();
  });
}

void Maintenance::act() {
  using Kind = port::ChangeRequest::Kind;
  const ring::Ring& ring = newest_ring();
  std::vector<HostIndex> running;
  for (HostIndex host = 0; host < world_.hosts(); ++host)
    if (world_.host(host).up() && !stopped_.contains(host) && ring.find(world_.host(host).id()))
      running.push_back(host);
  if (running.empty()) return schedule();
  for (HostIndex host = 0; host < world_.hosts(); ++host)
    if (world_.host(host).halted() && !stopped_.contains(host) && !ring.find(world_.host(host).id()))
      world_.retire(host);  // it has left
  const auto any = [&] { return running[random_.below(running.size())]; };

  const HostIndex at = any();
  if (by_machine_ && random_.chance(1, 2)) return act_on_machine(at, world_.host(any()).config().machine, running);
  const std::uint64_t dice = random_.below(100);
  if (dice < 70) return try_stop(at, {any()});
  if (dice < 80) return try_stop(at, {any(), any()});
  if (dice < 92) {
    constexpr std::array<std::uint32_t, 8> counts{1, 2, 3, 3, 3, 4, 5, 5};
    return order(at, "cluster.replicas", {.kind = Kind::replicas, .replicas = counts.at(random_.below(counts.size()))});
  }
  if (dice < 94) return order(at, "cluster.leave", {.kind = Kind::leave, .nodes = {host_name(any())}});
  if (dice < 97 && ring.replicas_before() != 0 && ring.voters().size() == ring.members().size())
    return order(at, "cluster.abort", {.kind = Kind::abort});
  if (reserves_.empty()) return schedule();
  world_.put_to_use(reserves_.back());
  const Address address = World::address_of(reserves_.back());
  reserves_.pop_back();
  order(at, "cluster.join", {.kind = Kind::join, .nodes = {{to_string(address), address}}, .allow_skew = true});
}

void Maintenance::act_on_machine(HostIndex at, const std::string& machine, const std::vector<HostIndex>& running) {
  using Kind = port::ChangeRequest::Kind;
  if (random_.chance(1, 5)) return order(at, "cluster.regroup", {.kind = Kind::regroup});
  if (random_.chance(1, 20)) return order(at, "cluster.leave", {.kind = Kind::leave, .nodes = {{machine, {}}}});
  std::set<HostIndex> hosts;
  for (const HostIndex host : running)
    if (world_.host(host).config().machine == machine) hosts.insert(host);
  try_stop(at, hosts, machine);
}

void Maintenance::order(HostIndex at, std::string_view method, port::ChangeRequest request) {
  request.timeout = 1s;
  const std::string step = fmt::format(
      "{} {}", method, request.nodes.empty() ? std::to_string(request.replicas) : request.nodes.front().words);
  administer(world_.host(at), method, std::move(request), [this, step](const std::optional<Results>& results) {
    if (results && std::holds_alternative<port::ChangeReply>(results->outcome)) {
      note(step);
      verdict_.coverage.judge("allowed changes");
    }
    schedule();
  });
}

void Maintenance::try_stop(HostIndex at, const std::set<HostIndex>& hosts, const std::string& machine) {
  port::CanStopRequest request;
  std::ranges::transform(hosts, std::back_inserter(request.nodes), host_name);
  if (!machine.empty()) request.nodes = {{machine, {}}};
  administer(world_.host(at), "cluster.can_stop", std::move(request),
             [this, hosts](const std::optional<Results>& results) {
               const auto* reply = results ? std::get_if<port::CanStopReply>(&results->outcome) : nullptr;
               if (reply != nullptr && reply->reason.empty() && world_.now() < until_)
                 for (const HostIndex host : hosts) stop(host, !reply->warnings.empty());
               schedule();
             });
}

void Maintenance::stop(HostIndex host, bool keeps_disk) {
  note(fmt::format("stop n{}", host));
  verdict_.coverage.judge("allowed stops");
  stopped_.insert(host);
  random_.chance(1, 2) ? world_.host(host).kill() : world_.host(host).ask_to_stop();
  poll();
  world_.agenda().after(1ms * static_cast<std::int64_t>(random_.below(2000)),
                        [this, host, keeps_disk] { start_again(host, keeps_disk); });
}

void Maintenance::start_again(HostIndex index, bool keeps_disk) {
  if (world_.now() >= until_) return;  // the trial has started it
  Host& host = world_.host(index);
  host.kill();
  const std::uint64_t dice = keeps_disk ? 2 : random_.below(3);
  has_replaced_disk_ |= dice < 2;
  if (dice == 0) {
    note(fmt::format("start n{} empty", index));
    std::vector<Address> seeds;
    for (HostIndex seed = 0; seed < world_.hosts(); ++seed)
      if (world_.host(seed).has_run()) seeds.push_back(world_.host(seed).peer());
    host.resolve_seeds(seeds);
    host.config().init = random_.chance(1, 2) ? node::InitMode::always : node::InitMode::automatic;
    host.disk().wipe();
  } else if (Snapshot& snapshot = snapshots_[index]; dice == 1) {
    note(fmt::format("start n{} restored", index));
    host.disk().announce_restores();
    host.disk().restore(snapshot.node == host.id() ? snapshot.directory : host.disk().copy());
  } else {
    note(fmt::format("start n{}", index));
    snapshot = {host.id(), host.disk().copy()};
  }
  stopped_.erase(index);
  host.start();
}

void Maintenance::poll() {
  if (world_.now() >= until_) return;
  const ring::Ring& ring = newest_ring();
  for (std::uint32_t number = 0; number < ring.partitions(); ++number) {
    const PartitionId partition{static_cast<std::uint16_t>(number)};
    const auto serves = [&](NodeId node) {
      const auto host = conditions_.host_of(node);
      return host && world_.host(*host).up() && !stopped_.contains(*host) &&
             (world_.host(*host).ready() || ring.newcomer(partition) == node) &&
             conditions_.reads(*host, partition, world_.now());
    };
    verdict_.coverage.judge("quorum");
    for (const auto list : ring.write_lists(partition))
      if (const auto serving = std::ranges::count_if(list, serves); 2 * serving <= std::ssize(list))
        verdict_.report("quorum", 0,
                        fmt::format("at {} ms, {} of {} replicas of partition {} serve in ring {}",
                                    world_.now().since_start / 1ms, serving, list.size(), number, ring.epoch().value));
  }
}

void Maintenance::verify() {
  const ring::Ring& ring = newest_ring();
  for (const ring::Member& member : ring.members())
    if (!conditions_.host_of(member.id)) verdict_.report("liveness", 0, "an emptied member has not been replaced");
  if (ring.preference_list({0}).size() != std::min<std::size_t>(ring.replicas(), ring.members().size()))
    verdict_.report("liveness", 0, "the lists have not followed the replica count");
}

const ring::Ring& Maintenance::newest_ring() const {
  const ring::Ring* newest = nullptr;
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    const ring::Ring* ring = conditions_.ring_of(host);
    if (ring == nullptr) continue;
    ensure(newest == nullptr || ring->cluster() == newest->cluster(), "an emptied node founds no second cluster");
    if (newest == nullptr || ring->epoch() > newest->epoch()) newest = ring;
  }
  ensure(newest != nullptr, "some directory holds the ring");
  return *newest;
}

void Maintenance::note(std::string_view step) {
  log_ += fmt::format("{:>7} ms, ring {}: {}\n", world_.now().since_start / 1ms, newest_ring().epoch().value, step);
}

}  // namespace starling::sim
