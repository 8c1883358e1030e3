#include "sim/settling.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "ring/change.hpp"
#include "ring/next_assignment.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {

namespace {

constexpr Duration check_every = 100ms;
/// A machine that asks to join asks again within that, and what was ordered has begun or is given up.
constexpr Duration rest = 11s;

bool nothing_to_do(const ring::Ring& ring) {
  const std::vector<ring::Member> members(ring.members().begin(), ring.members().end());
  const bool all_active = std::ranges::all_of(
      members, [](const ring::Member& member) { return member.standing == ring::Standing::active; });
  if (!ring.settled() || !all_active) return false;
  const auto next = ring::next_assignment(ring, members);
  return next && *next == ring.parts().present;
}

/// A copied directory whose members are all gone waits a minute for them (recovery/boot_id_check.cpp).
bool is_any_starting(World& world) {
  for (HostIndex host = 0; host < world.hosts(); ++host)
    if (world.in_service(host) && world.host(host).up() && ring_at(world, host) && !world.host(host).ready())
      return true;
  return false;
}

/// Follows the advice of the status for joins that are held.
void admit_held_joiners(World& world, HostIndex host, const port::StatusReply& status) {
  for (const auto& joiner : status.waiting)
    for (const auto& problem : status.problems)
      if (problem.advice.contains(fmt::format("join {} --allow-skew", joiner.name)))
        world.ask(host, port::ChangeRequest{.kind = port::ChangeRequest::Kind::join,
                                            .nodes = {{to_string(joiner.node), {}}},
                                            .timeout = {},
                                            .allow_skew = true});
}

}  // namespace

port::ChangeRequest forced_removal_of_the_lost(World& world, const ring::Ring& ring) {
  port::ChangeRequest removal{.kind = port::ChangeRequest::Kind::remove, .nodes = {}, .force = true, .timeout = {}};
  std::set<NodeId> in_service;
  for (HostIndex host = 0; host < world.hosts(); ++host)
    if (world.in_service(host)) in_service.insert(world.host(host).id());
  for (const ring::Member& member : ring.members())
    if (!in_service.contains(member.id)) removal.nodes.push_back({to_string(member.id), {}});
  return removal;
}

std::optional<Violation> Settling::run() {
  moved_ = world_.now();
  int aborts = 0;
  bool forced = false, identified = false, awaited_start = false;
  while (!look()) {
    world_.run_for(check_every);
    if (world_.now() < moved_ + patience_) continue;
    if (!newest_) return Violation{"liveness", "nobody has a ring", {}};
    if (!newest_->settled() && world_.now() < moved_ + patience_ + longest_transfer()) continue;
    if (!identified && identify_joiners()) {
      identified = true;
      moved_ = world_.now();
      continue;
    }
    const std::string why = blocker();
    const std::string state = fmt::format("the ring of epoch {} is {} and gets no further: {}", newest_->epoch().value,
                                          newest_->settled() ? "settled" : "not settled", why);
    if (why.empty() && is_any_starting(world_) && !std::exchange(awaited_start, true)) {
      moved_ = world_.now();
      continue;
    }
    if (why.empty()) return Violation{"liveness", state + "nobody says why", {}};
    if (newest_->settled()) break;  // the next change waits for a node, and says so
    if (!forced && remove_lost_by_force()) {
      forced = true;
      moved_ = world_.now();
      continue;
    }
    // An abort makes way for a join that has been waiting, which the same lost node then holds up.
    const int aborts_max = why.contains("waits for a recovery") ? 2 : 1;
    if (++aborts > aborts_max || newest_->stage() == ring::Stage::read_new) return Violation{"liveness", state, {}};
    abort();
    moved_ = world_.now();
  }
  for (HostIndex host = 0; host < world_.hosts(); ++host)
    if (world_.in_service(host) && !newest_->find(world_.host(host).id())) world_.retire(host);
  return std::nullopt;
}

/// True when the ring has been at rest for long enough.
bool Settling::look() {
  auto ring = newest_ring(world_);
  if (!ring) {
    world_.start_all();
    return false;
  }
  if (!newest_ || !ring::same_placement(*ring, *newest_)) moved_ = world_.now();
  newest_ = std::move(ring);
  start_whoever_should_run(*newest_);
  if (!at_rest(*newest_))
    resting_since_.reset();
  else if (!resting_since_)
    resting_since_ = world_.now();
  return resting_since_ && world_.now() >= *resting_since_ + rest;
}

/// Who has left and handed over everything stops by itself, and stays so.
void Settling::start_whoever_should_run(const ring::Ring& ring) {
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    Host& machine = world_.host(host);
    if (!world_.in_service(host) || machine.up()) continue;
    const bool has_left = machine.halted() && !machine.halted()->failed && !ring.find(machine.id());
    if (has_left && aborted_successors_.erase(host) > 0)
      machine.disk().wipe();  // so that it asks for its former place again
    else if (has_left)
      continue;
    machine.start();
  }
}

bool Settling::at_rest(const ring::Ring& ring) {
  if (!nothing_to_do(ring)) return false;
  const std::set<NodeId> waiting = waiting_to_join(ring);
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    if (!world_.in_service(host) || !world_.host(host).up()) continue;
    const NodeId node = world_.host(host).id();
    if (ring.find(node)) {
      if (!member_is_well(host, ring)) return false;
    } else if (!ring_at(world_, host) && world_.host(host).config().init == node::InitMode::never) {
      continue;  // it waits for an operator, whether or not it has found the cluster
    } else if (waiting.contains(node) != ring_at(world_, host).has_value()) {
      // Who has never been a member and asks, is to join. Who has been one asks when it has handed over everything,
      // and then waits for an operator, who does not come.
      return false;
    }
  }
  return true;
}

bool Settling::member_is_well(HostIndex host, const ring::Ring& ring) {
  const auto goes_by = ring_at(world_, host);
  return world_.host(host).ready() && goes_by && goes_by->epoch() == ring.epoch();
}

/// None where the node does not serve.
std::optional<port::StatusReply> Settling::status_of(HostIndex host) {
  if (!world_.host(host).ready()) return std::nullopt;
  const auto reply = world_.ask(host, port::StatusRequest{});
  const auto* status = reply ? std::get_if<port::StatusReply>(&*reply) : nullptr;
  return status ? std::optional(*status) : std::nullopt;
}

std::set<NodeId> Settling::waiting_to_join(const ring::Ring& ring) {
  std::set<NodeId> waiting;
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    if (!ring.find(world_.host(host).id())) continue;
    const auto status = status_of(host);
    if (!status) continue;
    for (const auto& joiner : status->waiting) waiting.insert(joiner.node);
    admit_held_joiners(world_, host, *status);
  }
  return waiting;
}

/// Each row lies on the disks of several machines, and that pays for what was fetched before this change, too: a
/// transfer takes first and waits afterwards (transfer/pace.hpp), also for what has been overwritten since.
Duration Settling::longest_transfer() {
  note_fetched();
  std::uint64_t bytes = fetched_;
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    if (!world_.host(host).up()) continue;
    const auto measured = world_.host(host).disk().look(storage::Measure{});
    if (measured) bytes += std::get<storage::MeasureAnswer>(*measured).bytes;
  }
  return Duration(1s) * (bytes / world_.config().node.transfer.rate);
}

/// By the newcomers of a change, at the most: one that has everything does not tell any more.
void Settling::note_fetched() {
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    const auto status = status_of(host);
    if (!status || !status->change) continue;
    std::uint64_t bytes = 0;
    for (const auto& newcomer : status->change->newcomers) bytes += newcomer.bytes;
    fetched_ = std::max(fetched_, bytes);
  }
}

/// What the nodes say about it.
std::string Settling::blocker() {
  std::set<std::string> words;
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    const auto status = status_of(host);
    if (!status) continue;
    for (const auto& problem : status->problems)
      if (problem.what.find("the ring") != std::string::npos) words.insert(problem.what);
  }
  return fmt::format("{}", fmt::join(words, "; "));
}

/// Follows the advice of the status if joiners may be a lost member, whose name no node has saved.
bool Settling::identify_joiners() {
  const auto advises_it = [](const port::Problem& problem) { return problem.what.contains("it may be member"); };
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    const auto status = status_of(host);
    if (!status || std::ranges::none_of(status->problems, advises_it)) continue;
    for (const port::MemberInfo& member : status->members) {
      const auto joiner = std::ranges::find(status->waiting, member.update.peer, &port::WaitingJoiner::peer);
      if (!member.in_ring || joiner == status->waiting.end()) continue;
      const std::vector<port::NodeName> nodes{{to_string(member.update.node), {}}, {to_string(joiner->node), {}}};
      return world_.ask(host, port::ChangeRequest{port::ChangeRequest::Kind::replace, nodes}).has_value();
    }
    port::ChangeRequest join{.kind = port::ChangeRequest::Kind::join, .nodes = {}, .timeout = {}};
    for (const auto& joiner : status->waiting) join.nodes.push_back({to_string(joiner.node), {}});
    return world_.ask(host, join).has_value();
  }
  return false;
}

/// Follows the advice of the status if members are lost for good, and too few votes are left: half of the voters are
/// gone, or another has had to give up its votes.
bool Settling::remove_lost_by_force() {
  const port::ChangeRequest removal = forced_removal_of_the_lost(world_, *newest_);
  const std::vector<NodeId> voters = newest_->voters();
  const auto lost = std::ranges::count_if(voters, [&](NodeId voter) {
    return std::ranges::count(removal.nodes, to_string(voter), &port::NodeName::words) > 0;
  });
  const auto advises_it = [&](const port::Problem& problem) {
    return (2 * lost >= std::ssize(voters) || problem.what.contains("forgotten votes")) &&
           problem.advice.contains("--force");
  };
  for (HostIndex host = 0; host < world_.hosts() && !removal.nodes.empty(); ++host)
    if (const auto status = status_of(host); status && std::ranges::any_of(status->problems, advises_it))
      return world_.ask(host, removal).has_value();
  return false;
}

void Settling::abort() {
  const auto is_emptied = [this](const ring::Member& member) {
    return member.standing == ring::Standing::leaving &&
           std::ranges::none_of(std::views::iota(HostIndex{0}, world_.hosts()),
                                [&](HostIndex host) { return world_.host(host).id() == member.id; });
  };
  for (HostIndex host = 0; host < world_.hosts() && std::ranges::any_of(newest_->members(), is_emptied); ++host)
    if (const auto* member = newest_->find(world_.host(host).id());
        member && member->standing == ring::Standing::joining)
      aborted_successors_.insert(host);
  for (HostIndex host = 0; host < world_.hosts(); ++host)
    if (world_.host(host).ready()) {
      world_.ask(host, port::ChangeRequest{.kind = port::ChangeRequest::Kind::abort, .nodes = {}, .timeout = {}});
      return;
    }
}

}  // namespace starling::sim
