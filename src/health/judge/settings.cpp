#include "health/judge/settings.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "membership/node_names.hpp"
#include "ring/skew.hpp"

namespace starling::health {

namespace {

struct SettingsGroup {
  wire::Settings settings;
  std::vector<NodeId> nodes;
};

std::vector<SettingsGroup> group_by_settings(const Roster& roster, Instant now) {
  std::vector<SettingsGroup> groups;
  for (const ring::Member& member : roster.ring().members()) {
    const wire::Reach* report = roster.reaches.report_of(member.id, now);
    if (report == nullptr || !report->settings) continue;
    auto group = std::ranges::find(groups, *report->settings, &SettingsGroup::settings);
    if (group == groups.end()) group = groups.insert(group, {*report->settings, {}});
    group->nodes.push_back(member.id);
  }
  return groups;
}

}  // namespace

std::vector<std::string> overridden_settings(const wire::Settings& settings, const ring::Ring& ring,
                                             std::string_view holder) {
  std::vector<std::string> messages;
  if (settings.replicas && settings.replicas != ring.replicas()) {
    // A lower setting is mostly left over from before the count was raised.
    const std::string raise = settings.replicas > ring.replicas()
                                  ? fmt::format("run 'kvcli cluster replicas {}', or ", *settings.replicas)
                                  : "";
    messages.push_back(fmt::format(
        "cluster.replicas = {} on {} differs from the cluster's {}, and has no effect: {}remove the setting",
        *settings.replicas, holder, ring.replicas(), raise));
  }
  const auto add_fixed = [&](std::string_view key, std::uint32_t value) {
    messages.push_back(
        fmt::format("{} = {} on {} has no effect, because the cluster was created with {} partitions: "
                    "remove the setting, or restore a backup into a new cluster",
                    key, value, holder, ring.partitions()));
  };
  if (settings.partitions && settings.partitions != ring.partitions())
    add_fixed("cluster.partitions", *settings.partitions);
  if (settings.expected_nodes && ring::partitions_for(*settings.expected_nodes, ring.replicas()) > ring.partitions())
    add_fixed("cluster.expected_nodes", *settings.expected_nodes);
  return messages;
}

std::vector<std::string> settings_warnings(const Roster& roster, Instant now) {
  const auto groups = group_by_settings(roster, now);
  std::vector<std::string> warnings;
  for (const auto& [settings, nodes] : groups)
    std::ranges::move(overridden_settings(settings, roster.ring(), names_of(roster.membership, nodes)),
                      std::back_inserter(warnings));

  const auto compare = [&](auto wire::Settings::*field, std::string_view key, std::string_view effect) {
    std::vector<NodeId> same, other;
    for (const auto& [settings, nodes] : groups)
      std::ranges::copy(nodes, std::back_inserter(settings.*field == groups.front().settings.*field ? same : other));
    if (!other.empty())
      warnings.push_back(fmt::format("{} on {} differs from that of other members, so {}: set it alike on all", key,
                                     names_of(roster.membership, other.size() < same.size() ? other : same), effect));
  };
  compare(&wire::Settings::read, "quorum.read", "a read's guarantee depends on the node that it asks");
  compare(&wire::Settings::write, "quorum.write", "a write's guarantee depends on the node that it asks");
  compare(&wire::Settings::durable, "storage.durability or storage.engine", "only some replicas survive a power loss");
  compare(&wire::Settings::probe_period, "gossip.profile or gossip.probe_period", "live members may be declared dead");
  return warnings;
}

std::vector<DefaultLevels> default_levels(const Roster& roster, Instant now) {
  std::vector<DefaultLevels> all;
  const auto add = [&](QuorumLevel r, QuorumLevel w, std::string source) {
    if (std::ranges::none_of(all, [&](const DefaultLevels& known) { return known.r == r && known.w == w; }))
      all.push_back({r, w, std::move(source)});
  };
  for (const auto& [settings, nodes] : group_by_settings(roster, now)) {
    add(settings.read, settings.write, "quorum.read and quorum.write of " + names_of(roster.membership, nodes));
    for (const auto& [bucket, defaults] : roster.ring().policy().buckets)
      add(defaults.r == QuorumLevel{} ? settings.read : defaults.r,
          defaults.w == QuorumLevel{} ? settings.write : defaults.w, fmt::format("r and w of bucket '{}'", bucket));
  }
  return all;
}

}  // namespace starling::health
