#include "health/judge/agreement.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "membership/node_names.hpp"

namespace starling::health {

namespace {

/// Returns whether the members cannot overcome the obstacles by themselves.
bool needs_operator(const Roster& roster, const topology::Obstacles& obstacles) {
  const auto voters = roster.ring().voters();
  const auto able = std::ranges::count_if(
      voters, [&](NodeId node) { return roster.membership.reachable(node) && !obstacles.unadmitted.contains(node); });
  const bool can_admit = voters.size() == 1 || 2 * able >= std::ssize(voters);
  return !obstacles.conflicts.empty() || (!obstacles.unadmitted.empty() && !can_admit);
}

/// Returns the advice to begin a new lineage, without the members that are down.
std::string advise_new_lineage(const Roster& roster) {
  const auto known = membership::everybody(roster.membership, {});
  std::string down;
  for (const ring::Member& member : roster.ring().members()) {
    if (roster.membership.reachable(member.id)) continue;
    const std::string name = short_name_of(roster.membership, member.id);
    down += (std::ranges::count(known, name, &membership::Named::name) == 1 ? name : to_string(member.id)) + " ";
  }
  if (down.empty()) return "stop the holders of locks, and run 'kvcli cluster recover'";
  return fmt::format(
      "start the members that are down. Only if they are lost for good, stop the holders of locks, and run 'kvcli "
      "cluster remove {}--force'",
      down);
}

}  // namespace

std::optional<port::Problem> agreement_problem(const Roster& roster, Instant now) {
  const topology::Obstacles obstacles = roster.voters.obstacles(now);
  if (!obstacles.conflicts.empty())
    return port::Problem{
        fmt::format("there are two rings of one epoch: this node's, and that of {}. Members, users and bucket defaults "
                    "may differ between them, and the ring does not change any more",
                    names_of(roster.membership, obstacles.conflicts)),
        advise_new_lineage(roster) + " at a node whose ring is to be kept. Then repeat the changes that it lacks"};
  if (obstacles.unadmitted.empty()) return std::nullopt;
  const std::string lost = fmt::format(
      "{} may have forgotten votes in a restore, a copy or damage, and must not vote on the ring or on "
      "atomic keys until the other members agree",
      names_of(roster.membership, obstacles.unadmitted));
  if (!needs_operator(roster, obstacles)) return port::Problem{lost, "wait: that takes a few seconds"};
  return port::Problem{lost + ". Too few intact members are reachable for that", advise_new_lineage(roster)};
}

Result<> check_agreement(const Roster& roster, Instant now) {
  if (!needs_operator(roster, roster.voters.obstacles(now))) return {};
  const port::Problem problem = agreement_problem(roster, now).value();
  return fail(ErrorCode::unavailable, fmt::format("nothing was changed: {}: {}", problem.what, problem.advice));
}

}  // namespace starling::health
