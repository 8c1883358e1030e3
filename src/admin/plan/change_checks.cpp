#include "admin/plan/change_checks.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "admin/plan/placement.hpp"
#include "base/words.hpp"
#include "health/judge/can_stop.hpp"
#include "health/judge/settings.hpp"
#include "health/observe/disk_watch.hpp"
#include "health/observe/machines.hpp"
#include "membership/node_names.hpp"
#include "ring/lineage.hpp"

namespace starling::admin {

std::size_t members_staying(const ring::Ring& ring, const topology::Intent& intent) {
  const auto stays = [&](const ring::Member& member) {
    return member.standing != ring::Standing::leaving && std::ranges::count(intent.go, member.id) == 0;
  };
  return intent.come.size() + static_cast<std::size_t>(std::ranges::count_if(ring.members(), stays));
}

ChangeCheck::ChangeCheck(const health::Roster& roster, topology::Intent intent, PartitionSize size,
                         std::string_view advice)
    : roster_(&roster),
      intent_(std::move(intent)),
      size_(size),
      advice_(advice),
      members_expected_(intent_.come.size()) {
  for (const ring::Member& member : roster.ring().members())
    if (std::ranges::count(intent_.go, member.id) == 0) ++members_expected_;
}

Result<> ChangeCheck::check_intent(Instant now) const {
  if (intent_.replicas != 0) return check_replicas(now);
  if (auto possible = check_sources(); !possible) return possible;
  if (auto safe = check_recoveries(now); !safe) return safe;
  return check_other_changes();
}

Result<> ChangeCheck::operator()(const ring::Ring& begun, Instant now) const {
  if (auto safe = check_intent(now); !safe) return safe;
  const ring::Ring last = topology::series_from(begun, topology::away(roster_->view(now))).back();
  if (auto safe = check_voters(last, now); !safe) return safe;
  // A receiver keeps the partitions that it hands over until later, so only its gains count.
  for (const ring::Member& member : last.members()) {
    auto gained = last.partitions_of(member.id);
    std::erase_if(gained, [&](PartitionId partition) { return roster_->ring().owns(member.id, partition); });
    if (gained.empty()) continue;
    if (auto fits = check_receiver(member.id, size_of(gained, now), now); !fits) return fits;
  }
  return {};
}

Result<> ChangeCheck::check_sources() const {
  std::vector<NodeId> down = intent_.go;
  std::erase_if(down, [&](NodeId node) { return roster_->membership.reachable(node); });
  const auto [gone, incomplete] = ring::losses(roster_->ring(), down);
  if (gone + incomplete == 0) return {};
  return fail(ErrorCode::unavailable,
              fmt::format("{} partitions have a majority of their replicas on {}, so nobody can copy all their writes: "
                          "{}. If the disks are lost for good, see 'kvcli cluster remove NODE... --force --dry-run'",
                          gone + incomplete, names_of(roster_->membership, down), start_advice(*roster_, down)));
}

/// A recovering replica may have lost what it had acknowledged, so it counts like one that is removed.
Result<> ChangeCheck::check_recoveries(Instant now) const {
  const health::Impairments impairments = roster_->impairments(now);
  std::vector<NodeId> down = intent_.go;
  std::erase_if(down, [&](NodeId node) { return !impairments.down.contains(node); });
  const auto is_removed = [&](NodeId node) { return std::ranges::count(down, node) != 0; };
  for (const auto& [recovering, partitions] : impairments.recovering)
    for (const PartitionId partition : partitions) {
      const auto replicas = roster_->ring().preference_list(partition);
      const auto lacks_writes = [&](NodeId node) {
        return is_removed(node) || (!impairments.down.contains(node) && !impairments.is_complete(node, partition));
      };
      if (impairments.down.contains(recovering) || std::ranges::none_of(replicas, is_removed) ||
          2 * std::ranges::count_if(replicas, lacks_writes) <= std::ssize(replicas))
        continue;
      return unsafe_change(
          fmt::format("{0} is recovering, and waits for {1}. The change would lose the acknowledged writes that only "
                      "those nodes had, "
                      "also of atomic keys. Bring {1} back if you can, or else stop the programs that hold locks first",
                      name_of(roster_->membership, recovering), names_of(roster_->membership, down)));
    }
  return {};
}

Result<> ChangeCheck::check_other_changes() const {
  const ring::Ring& ring = roster_->ring();
  const auto is_alive = [&](NodeId node) { return roster_->membership.reachable(node); };
  const std::size_t staying = members_staying(ring, intent_);
  if (intent_.swap || std::ranges::none_of(intent_.go, is_alive) || staying >= ring.replicas() ||
      staying >= members_expected_)
    return {};
  return unsafe_change(
      fmt::format("another member is leaving too, so each key would keep {} of its {} replicas: add a node first",
                  staying, ring.replicas()));
}

Result<> ChangeCheck::check_voters(const ring::Ring& last, Instant now) const {
  const health::Impairments impairments = roster_->impairments(now);
  const auto is_down = [&](NodeId node) { return impairments.down.contains(node); };
  if (intent_.swap || std::ranges::all_of(intent_.go, is_down)) return {};
  std::set<NodeId> absent = impairments.members();
  std::erase_if(absent, [&](NodeId node) { return last.find(node) == nullptr; });
  if (2 * absent.size() < last.members().size()) return {};
  const std::string why =
      "no majority of the remaining members is healthy, because " + describe_impaired(*roster_, impairments, absent);
  return impairments.unknown.empty() ? unsafe_change(why) : fail(ErrorCode::not_ready, why);
}

Result<> ChangeCheck::check_replicas(Instant now) const {
  const std::uint32_t wanted = intent_.replicas;
  if (const std::size_t members = members_staying(roster_->ring(), {}); wanted > members)
    return unsafe_change(
        fmt::format("{} replicas need as many members, and the cluster has {}: add nodes first", wanted, members));
  if (const health::Impairments impairments = roster_->impairments(now); !impairments.members().empty())
    return fail(ErrorCode::unavailable, "the replica count can change only while all members are healthy, and " +
                                            describe_impaired(*roster_, impairments, impairments.members()));

  for (const health::DefaultLevels& levels : default_levels(*roster_, now)) {
    const auto overlap = [&](std::size_t n) {
      return health::replicas_for(levels.r, n) + health::replicas_for(levels.w, n) > n;
    };
    if (std::max(levels.r.number, levels.w.number) > wanted)
      return unsafe_change(
          fmt::format("{} ask for more replicas than {}: set them to \"quorum\" first", levels.source, wanted));
    if (overlap(roster_->ring().preference_list({0}).size()) && !overlap(wanted))
      return unsafe_change(fmt::format("with {} replicas, {} would let reads miss writes: set them to \"quorum\" first",
                                       wanted, levels.source));
  }
  return {};
}

/// Counts the largest collections where they are, and takes all other data to be spread evenly.
PartitionSize ChangeCheck::size_of(const std::vector<PartitionId>& partitions, Instant now) const {
  const ring::Ring& ring = roster_->ring();
  PartitionSize own, moved;
  std::set<Token> counted;
  for (const ring::Member& member : ring.members()) {
    const wire::Reach* report = roster_->reaches.report_of(member.id, now);
    if (report == nullptr || !report->usage) continue;
    for (const storage::CollectionSize& size : report->usage->collections) {
      const PartitionId partition = ring.partition_of(size.token);
      if (!ring.owns(member.id, partition)) continue;
      if (member.id == roster_->self) own = {own.bytes + size.bytes, own.keys + size.items};
      if (std::ranges::count(partitions, partition) != 0 && counted.insert(size.token).second)
        moved = {moved.bytes + size.bytes, moved.keys + size.items};
    }
  }
  const std::uint64_t held = own.keys == 0 ? 1 : ring.partitions_of(roster_->self).size();
  return {moved.bytes + partitions.size() * (size_.bytes - std::min(size_.bytes, own.bytes / held)),
          moved.keys + partitions.size() * (size_.keys - std::min(size_.keys, own.keys / held))};
}

Result<> ChangeCheck::check_receiver(NodeId node, PartitionSize gained, Instant now) const {
  const std::string name = node_namer(*roster_, now)(node);
  const auto joiners = roster_->waiting(now);
  std::optional<wire::Usage> usage;
  if (const auto joiner = std::ranges::find(joiners, node, &wire::JoinAsk::node); joiner != joiners.end())
    usage = joiner->usage;
  else if (const wire::Reach* report = roster_->reaches.report_of(node, now))
    usage = report->usage;
  else if (roster_->membership.reachable(node) && roster_->membership.supports(node, ring::Feature::reach_reports))
    return fail(ErrorCode::not_ready, fmt::format("node '{}' has not reported its free space: try again", name));
  if (!usage) return {};

  // The margins are those below which the status reports a problem.
  const std::uint64_t bytes = gained.bytes;
  const std::uint64_t needed = bytes + (usage->data_bytes + bytes) / 10;
  if (usage->disk_full || usage->disk_free_bytes.value_or(needed) < needed)
    return unsafe_change(
        fmt::format("node '{}' needs about {} of free disk space for its new partitions, and has {}: enlarge its disk, "
                    "or add a node first",
                    name, bytes_in_words(needed), usage->disk_full ? "none" : bytes_in_words(*usage->disk_free_bytes)));
  usage->index_entries += gained.keys;
  if (health::is_index_nearly_full(*usage))
    return unsafe_change(fmt::format(
        "node '{}' would hold about {} keys, and has memory for at most {}: give it more memory, or add a node first",
        name, usage->index_entries, usage->index_capacity));
  return {};
}

}  // namespace starling::admin
