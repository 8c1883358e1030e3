#include "admin/plan/forced_removal.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "admin/plan/change_reply.hpp"
#include "base/words.hpp"
#include "ring/lineage.hpp"

namespace starling::admin {

namespace {

/// A cut network may take an hour to be found and mended.
constexpr Duration lately = 1h;

/// "node4, node5"
std::string short_names_of(const health::Roster& roster, std::span<const NodeId> nodes) {
  std::string names;
  for (const NodeId node : nodes) names += (names.empty() ? "" : ", ") + short_name_of(roster.membership, node);
  return names;
}

std::vector<NodeId> incomplete_survivors(const health::Roster& roster, std::span<const NodeId> gone, Instant now) {
  const health::Impairments impairments = roster.impairments(now);
  std::vector<NodeId> nodes;
  for (const ring::Member& member : roster.ring().members())
    if ((member.fenced_at || impairments.recovering.contains(member.id)) && std::ranges::count(gone, member.id) == 0)
      nodes.push_back(member.id);
  return nodes;
}

}  // namespace

Result<std::vector<NodeId>> gone_for_good(const health::Roster& roster, std::span<const port::NodeName> names) {
  std::vector<membership::Named> known = membership::everybody(roster.membership, {});
  for (const ring::Member& member : roster.ring().members())
    if (std::ranges::find(known, member.id, &membership::Named::node) == known.end())
      known.push_back({.node = member.id, .name = {}, .peer = {}});
  std::vector<NodeId> gone;
  for (const auto& name : names) {
    const auto node = find_node(name, known, [&](NodeId one) { return roster.ring().find(one) != nullptr; });
    if (!node) return std::unexpected(node.error());
    if (std::ranges::count(gone, *node) == 0) gone.push_back(*node);
  }
  return gone;
}

port::ChangeReply forced_reply(const ring::Ring& before, const ring::Ring& ring,
                               const std::vector<membership::Named>& known,
                               std::optional<std::uint64_t> partition_bytes) {
  auto reply = change_reply(before, topology::forecast(ring, ring, {}), known, partition_bytes);
  reply.moves_least = reply.moving;
  return reply;
}

std::vector<NodeId> alive_lately(const health::Roster& roster, std::span<const NodeId> gone, Instant now) {
  std::vector<NodeId> alive;
  std::ranges::copy_if(gone, std::back_inserter(alive), [&](NodeId node) {
    const auto* known = roster.membership.find(node);
    const bool said_goodbye = known != nullptr && known->state == wire::MemberState::left;
    return !said_goodbye && now < roster.sightings.last_seen(node) + lately;
  });
  return alive;
}

std::string price_of(const health::Roster& roster, std::span<const NodeId> gone,
                     std::optional<std::uint64_t> partition_bytes, Instant now) {
  const ring::Ring& ring = roster.ring();
  const auto [lost, incomplete] = ring::losses(ring, gone);
  const auto behind = incomplete_survivors(roster, gone, now);  // their data gives no estimate of a size
  const auto about = [&](std::uint32_t partitions) {
    return partition_bytes && behind.empty() ? fmt::format(", about {}", bytes_in_words(partitions * *partition_bytes)) : std::string();
  };
  std::string price;
  if (!behind.empty())
    price = fmt::format("{} had not caught up after an absence or a loss, so much older writes may be missing too. ",
                        short_names_of(roster, behind));
  if (lost > 0)
    price += fmt::format("{} of {} partitions have no replica left: their data{} is lost, and they begin empty. ", lost,
                         ring.partitions(), about(lost));
  if (incomplete > 0)
    price += fmt::format(
        "{} of {} partitions lost enough replicas to form a write quorum: the latest writes and deletes may be missing "
        "from their data{}. ",
        incomplete, ring.partitions(), about(incomplete));
  price += fmt::format(
      "{} can never be members again with their current directories: if started, they hand over their data and stop.",
      short_names_of(roster, gone));
  const std::size_t survivors = ring.members().size() - gone.size();
  if (const auto alive = alive_lately(roster, gone, now); !alive.empty())
    price += fmt::format(
        " {} may be alive: this node has missed them for less than an hour. If the network is only partitioned, they "
        "may still serve clients, and this removal shuts them down: once reconnected, they hand over their data to "
        "the {}, and stop.",
        short_names_of(roster, alive),
        survivors == 1 ? "remaining member" : fmt::format("{} remaining members", survivors));
  return price;
}

std::string price_of(const health::Roster& roster, const topology::Obstacles& obstacles) {
  if (!obstacles.conflicts.empty())
    return fmt::format(
        "Changes of members, users and bucket defaults that only the ring of {} has are undone. The rollback that "
        "caused two rings may also have lost writes to atomic keys: check counters and locks.",
        names_of(roster.membership, obstacles.conflicts));
  if (obstacles.unadmitted.empty()) return {};
  return fmt::format(
      "Writes that {} forgot and no other member has: atomic keys may return to older values, a held lock may be "
      "free, and changes of users or bucket defaults may be undone.",
      names_of(roster.membership, obstacles.unadmitted));
}

}  // namespace starling::admin
