#include "sim/workloads/orchestrator.hpp"

#include "sim/world/connection.hpp"

namespace starling::sim {

Orchestrator::Orchestrator(World& world, Duration grace)
    : world_(world), random_(world.random().fork()), grace_(grace) {
  tick();
}

void Orchestrator::want(std::set<HostIndex> hosts) {
  for (const HostIndex host : wanted_) terminating_[host] = world_.now();
  wanted_ = std::move(hosts);
  for (const HostIndex host : wanted_) terminating_.erase(host);
  ++generation_;
  last_ = {};
}

void Orchestrator::follow_advice() {
  if (last_.state != port::ReconcileReply::State::blocked || !last_.message.contains("scale back up")) return;
  grace_ = 24h;
  for (HostIndex host = 0; host < world_.hosts(); ++host)
    if (Host& named = world_.host(host); !wanted_.contains(host) && (last_.message.contains(named.config().name) ||
                                                                     last_.message.contains(to_string(named.id()))))
      terminating_.emplace(host, world_.now());
}

bool Orchestrator::is_done() const {
  return last_.state == port::ReconcileReply::State::reconciled && terminating_.empty();
}

void Orchestrator::tick() {
  world_.agenda().after(1ms * static_cast<int>(200 + random_.below(1000)), [this] { tick(); });
  for (const auto& [host, since] : std::map(terminating_)) {
    const bool has_exited = world_.in_service(host) && world_.host(host).halted();
    if (has_exited || world_.now() >= since + grace_) stop(host);
  }

  std::vector<HostIndex> running(wanted_.begin(), wanted_.end());
  for (const auto& [host, since] : terminating_) running.push_back(host);
  std::vector<Address> seeds;
  seeds.reserve(running.size());
  for (const HostIndex host : running) seeds.push_back(world_.host(host).peer());
  for (const HostIndex host : running) {
    if (world_.host(host).config().seeds != seeds) world_.host(host).resolve_seeds(seeds);
    if (random_.chance(1, 2)) world_.put_to_use(host);
    if (terminating_.contains(host)) step_at(host);
  }
  // As kvcli does, it asks the wanted hosts in order until it comes to a member.
  for (const HostIndex host : wanted_) {
    step_at(host);
    if (world_.host(host).ready() && last_.state != port::ReconcileReply::State::blocked) break;
  }
}

void Orchestrator::step_at(HostIndex host) {
  port::ChangeRequest request{.kind = port::ChangeRequest::Kind::reconcile, .nodes = {}, .timeout = {}, .init = true};
  for (const HostIndex one : wanted_) request.nodes.push_back({world_.host(one).config().name, {}});
  administer(world_.host(host), "cluster.reconcile", std::move(request),
             [this, host, asked = generation_](const std::optional<Results>& results) {
               const auto* reply = results ? std::get_if<port::ReconcileReply>(&results->outcome) : nullptr;
               if (reply != nullptr && asked == generation_) on_reply(host, *reply);  // a stopping node refuses
             });
}

void Orchestrator::on_reply(HostIndex host, const port::ReconcileReply& reply) {
  if (reply.member || !last_.member || last_.message.empty()) last_ = reply;
  if (reply.handed_over && terminating_.contains(host)) stop(host);
}

void Orchestrator::stop(HostIndex host) {
  terminating_.erase(host);
  world_.retire(host);
}

}  // namespace starling::sim
