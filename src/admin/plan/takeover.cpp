#include "admin/plan/takeover.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "health/judge/can_stop.hpp"

namespace starling::admin {

namespace {

/// A host name, like that of a pod, may have had another IP address when the member ran.
bool succeeds(const health::Roster& roster, const wire::JoinAsk& ask, NodeId member) {
  const wire::MemberUpdate* known = roster.membership.find(member);
  if (known == nullptr || known->name != ask.name) return false;
  return known->peer == ask.peer || (ask.announces_name && known->peer.port == ask.peer.port);
}

/// Counts the predecessor's partitions whose other complete replicas may lack a majority write.
health::Shortfall lacking_sources(const ring::Ring& ring, NodeId predecessor, const health::Impairments& impairments) {
  health::Shortfall lacking;
  for (const PartitionId partition : ring.partitions_of(predecessor)) {
    ring::PreferenceList absent = ring.owners(partition);
    const std::size_t majority = health::replicas_for({}, absent.size());
    std::erase_if(absent, [&](NodeId node) { return impairments.is_complete(node, partition); });
    if (absent.size() < majority) continue;
    ++lacking.partitions;
    lacking.missing.insert(absent.begin(), absent.end());
  }
  lacking.missing.erase(predecessor);
  return lacking;
}

std::optional<port::Problem> obstacle_to(const health::Roster& roster, const wire::JoinAsk& ask, NodeId predecessor,
                                         Instant now) {
  const ring::Ring& ring = roster.ring();
  const auto held = [&](std::string_view why, std::string advice) {
    return port::Problem{
        fmt::format("node '{}' has started with an empty data directory, and cannot take over its former "
                    "place in the ring, because {}",
                    ask.name, why),
        std::move(advice)};
  };
  if (roster.membership.reachable(predecessor))
    return held("a member of that name still seems to run",
                "wait a few seconds; if both run, give them different names");
  if (!ask.at_once && !ask.takes_over)
    return held("it has cluster.join = \"manual\"",
                fmt::format("run 'kvcli cluster replace {} {}'", to_string(predecessor), to_string(ask.node)));
  if (!ring.settled() || ring.find(predecessor)->standing != ring::Standing::active)
    return held("another change is under way", "wait; if that change waits for this node, run 'kvcli cluster abort'");

  const health::Impairments impairments = roster.impairments(now);
  const auto voters = ring.voters();
  const std::string remedy =
      "start it with its former directory, which may only be unmounted, or start the others. If the "
      "directories are lost, name all their members in 'kvcli cluster remove NODE... --force --dry-run'";
  if (2 * impairments.down.size() >= voters.size()) return held("no majority of the members is reachable", remedy);
  const health::Shortfall lacking = lacking_sources(ring, predecessor, impairments);
  if (lacking.partitions == 0) return std::nullopt;
  return held(fmt::format("{} partitions could lose writes: {}", lacking.partitions,
                          lacking.missing.empty() ? "they have no other replica"
                                                  : describe_impaired(roster, impairments, lacking.missing)),
              remedy);
}

/// Returns an absent member whose name this node has yet to hear, as after the restore of an old snapshot.
std::optional<NodeId> nameless_member(const health::Roster& roster) {
  for (const ring::Member& member : roster.ring().members()) {
    if (member.standing == ring::Standing::joining || roster.membership.reachable(member.id)) continue;
    const wire::MemberUpdate* known = roster.membership.find(member.id);
    if (known == nullptr || known->name.empty()) return member.id;
  }
  return std::nullopt;
}

port::Problem possible_takeover(const wire::JoinAsk& ask, NodeId member) {
  return {fmt::format("node '{}' waits to join, because it may be member {} with an empty data directory", ask.name,
                      to_string(member)),
          "wait a few seconds; if this lasts, run 'kvcli cluster join' or 'kvcli cluster replace'"};
}

}  // namespace

std::vector<Takeover> takeovers(const health::Roster& roster, Instant now) {
  std::vector<Takeover> found;
  const auto members = roster.ring().members();
  for (const wire::JoinAsk& ask : roster.waiting(now)) {
    const auto member = std::ranges::find_if(members, [&](const auto& one) { return succeeds(roster, ask, one.id); });
    if (!topology::may_join(ask, roster.ring())) continue;
    // Gossip knows only nodes that have been members. Such a node's ask may be older than its successor.
    if (roster.membership.known(ask.node) && (member == members.end() || !roster.membership.reachable(ask.node) ||
                                              roster.membership.find(member->id)->peer != ask.peer))
      continue;
    if (member != members.end())
      found.push_back({ask, member->id, obstacle_to(roster, ask, member->id, now)});
    else if (const auto nameless = nameless_member(roster))
      found.push_back({ask, *nameless, possible_takeover(ask, *nameless)});
  }
  return found;
}

bool is_joiner_lost(const health::Roster& roster, Instant now) {
  const auto members = roster.ring().members();
  if (std::ranges::count(members, ring::Standing::joining, &ring::Member::standing) != 1) return false;
  const NodeId joiner = std::ranges::find(members, ring::Standing::joining, &ring::Member::standing)->id;
  return !roster.membership.reachable(joiner) && std::ranges::any_of(takeovers(roster, now), [&](const Takeover& one) {
    return (one.successor.at_once || one.successor.takes_over) && succeeds(roster, one.successor, joiner);
  });
}

}  // namespace starling::admin
