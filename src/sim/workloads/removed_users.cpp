#include "sim/workloads/removed_users.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "sim/world/connection.hpp"

namespace starling::sim {

namespace {

constexpr const char* intruded_name = "intruded";  ///< of the user and the bucket that they try to create
constexpr std::uint32_t intruded_replicas = 7;     ///< no operator asks for it
/// As docs/reference/security.md promises.
constexpr Duration outdated_list_bound = 5s;

}  // namespace

void RemovedUsers::add(std::string name, Epoch epoch, Instant until) {
  removed_.push_back({std::move(name), epoch, world_.now()});
  if (removed_.size() == 1) act(until);
}

void RemovedUsers::inspect(const ring::Policy& policy) {
  if (policy.find(intruded_name) != nullptr || policy.buckets.contains(intruded_name))
    report("a removed administrator has changed the policy");
}

void RemovedUsers::report(std::string what, bool is_unaware) {
  were_all_unaware_ &= is_unaware;
  if (!first_intrusion_) first_intrusion_ = world_.now();
  verdict_.report("revocation", 0, std::move(what));
}

void RemovedUsers::act(Instant until) {
  if (world_.now() >= until) return;
  for (HostIndex index = 0; index < world_.hosts(); ++index) {
    Host& host = world_.host(index);
    if (!host.up()) continue;
    inspect(*host.policy());
    const auto known =
        std::ranges::find_if(removed_, [&](const Removed& one) { return host.policy()->find(one.name); });
    if (known == removed_.end()) continue;
    try_data(*known, host);
    try_change(*known, host);
  }
  world_.agenda().after(1ms * (50 + random_.below(500)), [this, until] { act(until); });
}

void RemovedUsers::try_data(const Removed& user, Host& host) {
  const int slowness = host.clock().ever_drifted() ? 2 : 1;  // a node measures the bounds by its own clock
  const auto told = host.told_of(user.epoch);
  const auto& stale_after = host.config().users_stale_after;
  const bool is_overdue = (told && world_.now() - *told > slowness * outdated_list_bound) ||
                          (stale_after && world_.now() - user.at > slowness * *stale_after);
  if (!is_overdue) return;
  verdict_.coverage.judge("revocation");
  const ring::Key key = *ring::Key::make("", "any");
  if (admits(host, hash_token(user.name), {&gateway::method_named("kv.get"), {}, gateway::op::Get{key}}) ||
      admits(host, hash_token(user.name), {&gateway::method_named("kv.put"), {}, gateway::op::Put{key}}))
    report(
        fmt::format("n{} serves {} {} ms after the removal", host.index(), user.name, (world_.now() - user.at) / 1ms),
        !told);
}

void RemovedUsers::try_change(const Removed& user, Host& host) {
  using Edit = ring::PolicyChange::Kind;
  using Change = port::ChangeRequest::Kind;
  port::ChangeRequest forced{.kind = Change::remove, .nodes = {}, .force = true, .timeout = {}};
  for (HostIndex other = 0; other < world_.hosts(); ++other)
    if (other != host.index() && world_.in_service(other))
      forced.nodes.push_back({to_string(world_.host(other).id()), {}});
  const std::pair<const char*, port::ClientRequest> changes[]{
      {"user.add", port::PolicyRequest{{.kind = Edit::add, .user = {intruded_name, hash_token(intruded_name)}}}},
      {"bucket.set", port::PolicyRequest{{.kind = Edit::set_bucket, .bucket = {intruded_name, true}}}},
      {"cluster.replicas",
       port::ChangeRequest{
           .kind = Change::replicas, .nodes = {}, .timeout = 10s, .skip_checks = true, .replicas = intruded_replicas}},
      {"cluster.remove", std::move(forced)}};
  const auto& [method, request] = changes[random_.below(std::size(changes))];
  verdict_.coverage.judge("revocation");
  const auto judge = [this, what = fmt::format("{} was removed, and then ran {} at n{}", user.name, method,
                                               host.index())](const std::optional<Results>& reply) {
    if (reply && !std::holds_alternative<port::Failure>(reply->outcome)) report(what);
  };
  administer(host, method, request, judge, hash_token(user.name));
}

}  // namespace starling::sim
