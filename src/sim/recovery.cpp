#include "sim/recovery.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "sim/settling.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {

namespace {

/// Looking at every disk costs more than the simulation of what happens there.
constexpr Duration compare_every = 100ms;
constexpr Duration ask_again = 100ms;

/// A node with an empty directory takes over its place unasked. If it is lost too, an operator has to end that change.
/// In the last stage the joiner is already active, and only its predecessor shows the change.
bool has_lost_joiner(World& world) {
  const auto ring = newest_ring(world);
  std::set<NodeId> in_service;
  for (HostIndex host = 0; host < world.hosts(); ++host)
    if (world.in_service(host)) in_service.insert(world.host(host).id());
  return ring && std::ranges::any_of(ring->members(), [&](const ring::Member& member) {
           return member.standing != ring::Standing::active && !in_service.contains(member.id);
         });
}

/// Follows the advice of the status if a recovering replica waits for a member that is lost for good.
bool remove_awaited(World& world) {
  const auto ring = newest_ring(world);
  if (!ring) return false;
  port::ChangeRequest removal = forced_removal_of_the_lost(world, *ring);
  removal.force = false;
  removal.skip_checks = true;
  const auto advises_it = [](const port::Problem& problem) { return problem.what.contains("That waits for"); };
  for (HostIndex host = 0; host < world.hosts() && !removal.nodes.empty(); ++host) {
    const auto reply = world.host(host).ready() ? world.ask(host, port::StatusRequest{}) : std::nullopt;
    const auto* status = reply ? std::get_if<port::StatusReply>(&*reply) : nullptr;
    if (status == nullptr || std::ranges::none_of(status->problems, advises_it)) continue;
    world.ask(host, removal);
    return true;
  }
  return false;
}

}  // namespace

Recovery::Recovery(World& world, Clients& clients, const History& history, const RecoveryConfig& config)
    : world_(world), clients_(clients), history_(history), config_(config) {}

bool Recovery::reunite() {
  if ((config_.ring_changes || has_lost_joiner(world_)) && !settle()) return false;
  if (!find_each_other()) return false;
  // A removal may have to wait for the abort of a change that is stuck.
  for (int attempt = 0; attempt < 2 && remove_awaited(world_); ++attempt)
    if (!settle() || !find_each_other()) return false;
  return is_reunited_ = true;
}

Dump Recovery::run(const std::function<void()>& before_writes) {
  if (!is_reunited_ && !reunite()) return {};
  if (config_.convergence != Convergence::by_itself && !read_everything()) return {};
  // Where they do not converge, the difference is what has to be told: no write must hide it.
  if (converge()) {
    before_writes();
    if (!write_everything()) return {};
    converge();
  }
  const auto at_rest = [&] { return all_run() && nobody_waits(); };
  if (!demand(world_.run_until(at_rest, config_.within), "not ready:" + names_of_unready())) return {};
  // The expiry sweep goes on writing without clients.
  Dump last = dump(world_, history_.keys());
  return !converged(last) && converge() ? dump(world_, history_.keys()) : last;
}

bool Recovery::settle() {
  auto violation = Settling(world_, config_.within).run();
  if (violation) violations_.push_back(*std::move(violation));
  return violations_.empty();
}

bool Recovery::find_each_other() {
  const bool found = world_.run_until([&] { return all_run() && world_.all_see_all(); }, config_.within);
  if (!found)
    return demand(false, all_run() ? world_.misjudgement() : "not ready:" + names_of_unready());
  return demand(world_.run_until([&] { return nobody_waits(); }, config_.within), "a client was never answered");
}

bool Recovery::read_everything() {
  for (std::size_t key = 0; key < config_.keys; ++key) {
    const auto strength = strongest(key);
    if (!insist([&](HostIndex host) { return clients_.get(Clients::no_habits, host, key, strength); })) return false;
  }
  return true;
}

/// What is wrong with trees is told from here too: the writes that come next take all tombstones away.
bool Recovery::converge() {
  const Instant end = world_.now() + config_.within;
  for (;; world_.run_for(compare_every)) {
    const bool all = all_run();
    const Dump found = all ? dump(world_, history_.keys()) : Dump{};
    if (all && converged(found)) {
      std::ranges::copy_if(found.violations, std::back_inserter(violations_),
                           [](const Violation& violation) { return violation.rule == "trees"; });
      return true;
    }
    if (world_.now() >= end) return resolve_two_rings() && converge();
  }
}

bool Recovery::resolve_two_rings() {
  for (HostIndex host = 0; host < world_.hosts() && !has_resolved_rings_; ++host) {
    if (!world_.host(host).ready() || world_.host(host).noticed(port::NoticeKind::rings_conflict) == 0) continue;
    has_resolved_rings_ = true;
    return world_.ask(host, forced_removal_of_the_lost(world_, *ring_at(world_, host))).has_value();
  }
  return false;
}

bool Recovery::write_everything() {
  for (std::size_t key = 0; key < config_.keys; ++key) {
    const auto strength = strongest(key);
    const bool works =
        insist([&](HostIndex host) { return clients_.get(Clients::no_habits, host, key, strength); }) &&
        insist([&](HostIndex host) { return clients_.put(Clients::no_habits, host, key, strength, false); }) &&
        insist([&](HostIndex host) { return clients_.get(Clients::no_habits, host, key, strength); });
    if (!works) return false;
  }
  return true;
}

Op::Strength Recovery::strongest(std::size_t key) {
  const auto is_there = [&](NodeId node) {
    for (HostIndex host = 0; host < world_.hosts(); ++host)
      if (world_.in_service(host) && world_.host(host).id() == node) return true;
    return false;
  };
  return std::ranges::all_of(replicas_of(world_, key), is_there) ? Op::Strength::all : Op::Strength::majority;
}

/// Connections may still be on their way back, so a client that is refused tries again, elsewhere.
bool Recovery::insist(const std::function<OpId(HostIndex)>& operation) {
  const Instant end = world_.now() + config_.within;
  for (HostIndex host = 0;; host = (host + 1) % world_.hosts()) {
    if (!world_.in_service(host)) continue;
    all_run();
    const OpId id = operation(host);
    const bool answered = world_.run_until([&] { return clients_.idle(); }, config_.within);
    const Op& op = history_.ops[id];
    if (answered && op.outcome == Outcome::done) return true;
    if (!demand(
            answered && world_.now() < end,
            fmt::format("long after everything was put right, #{} on key {} still fails: {}", id, op.key, op.words)))
      return false;
    world_.run_for(ask_again);
  }
}

/// A node that stops is started again, as a service manager would: one that was asked to stop while it
/// was frozen stops only when it is thawed, and one whose copy is gone may hear of that copy only now.
bool Recovery::all_run() {
  world_.start_all();
  return world_.all_ready();
}

bool Recovery::nobody_waits() {
  for (HostIndex host = 0; host < world_.hosts(); ++host)
    if (world_.host(host).owes() > 0) return false;
  return clients_.idle();
}

bool Recovery::demand(bool condition, std::string what) {
  if (!condition) violations_.push_back({"liveness", std::move(what), {}});
  return condition;
}

std::string Recovery::names_of_unready() {
  std::string names;
  for (HostIndex i = 0; i < world_.hosts(); ++i) {
    const Host& host = world_.host(i);
    if (host.ready() || !world_.in_service(i)) continue;
    names += fmt::format(" n{}", i);
    if (host.halted()) names += fmt::format(" ({})", host.halted()->why);
  }
  return names;
}

}  // namespace starling::sim
