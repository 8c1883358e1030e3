#include "gateway/results/describe.hpp"

#include <array>

#include "base/ensure.hpp"
#include "gateway/operation/names.hpp"

namespace starling::gateway {

namespace {

using wire::Packer;

constexpr std::uint64_t protocol_version = 1;

/// Returns "" if unknown. Only a live member that names no release runs the first one.
std::string_view release_of(const wire::MemberUpdate& member) {
  const bool heard = member.generation != Generation{} && member.state == wire::MemberState::alive;
  if (!member.release.empty() || !heard || member.speaks > wire::oldest_version) return member.release;
  return "0.1.0";
}

std::string_view word_for(ring::Standing standing) {
  switch (standing) {
    case ring::Standing::active: return "active";
    case ring::Standing::joining: return "joining";
    case ring::Standing::leaving: return "leaving";
  }
  ensure(false, "a Standing outside its enumeration");
  return "";
}

void pack_security(Packer& packer, const wire::Security& security) {
  constexpr std::array<std::string_view, 3> modes{"open", "mixed", "secured"};
  wire::pack_str(packer, "security");
  Fields fields(packer, 4);
  fields.text("mode", modes.at(static_cast<std::size_t>(security.mode)));
  fields.array("key_fingerprints", security.key_fingerprints.size());
  for (const std::string& fingerprint : security.key_fingerprints) wire::pack_str(packer, fingerprint);
  fields.natural("plain_clients", security.plain_clients);
  fields.natural("plain_peers", security.plain_peers);
}

void pack_usage(Packer& packer, const wire::Usage& usage) {
  wire::pack_str(packer, "usage");
  Fields fields(packer, 9 + (usage.disk_free_bytes ? 1 : 0));
  fields.natural("keys", usage.keys);
  fields.natural("data_bytes", usage.data_bytes);
  if (usage.disk_free_bytes) fields.natural("disk_free_bytes", *usage.disk_free_bytes);
  fields.natural("memory_bytes", usage.memory_bytes);
  fields.natural("memory_limit_bytes", usage.memory_limit_bytes);
  fields.natural("index_entries", usage.index_entries);
  fields.natural("index_capacity", usage.index_capacity);
  fields.natural("uptime_seconds", usage.uptime_seconds);
  fields.natural("written_bytes", usage.written_bytes);
  fields.natural("written_stored_bytes", usage.written_stored_bytes);
}

}  // namespace

std::string_view name_of(wire::MemberState state) {
  switch (state) {
    case wire::MemberState::alive: return "alive";
    case wire::MemberState::suspect: return "suspect";
    case wire::MemberState::dead: return "dead";
    case wire::MemberState::left: return "left";
  }
  ensure(false, "a MemberState outside its enumeration");
  return "";
}

void pack_hello(Packer& packer, const port::InfoReply& info, std::string_view user) {
  Fields fields(packer, user.empty() ? 6 : 7);
  fields.text("server", "starling");
  fields.text("version", STARLING_VERSION);
  fields.natural("protocol", protocol_version);
  fields.id("cluster_id", info.cluster.value);
  fields.id("node", info.node.value);
  fields.array("features", std::size(protocol::features));
  for (const std::string_view feature : protocol::features) wire::pack_str(packer, feature);
  if (!user.empty()) fields.text("user", user);
}

void pack_info(Packer& packer, const port::InfoReply& info, const Options& defaults) {
  Fields fields(packer, 8 + (info.time != WallTime()) + (defaults.r != QuorumLevel()) + (defaults.w != QuorumLevel()));
  fields.id("node", info.node.value);
  fields.text("name", info.name);
  fields.id("cluster_id", info.cluster.value);
  fields.natural("generation", info.generation.value);
  fields.address("peer", info.peer);
  fields.address("client", info.client);
  fields.boolean("ready", info.ready);
  fields.text("version", STARLING_VERSION);
  if (info.time != WallTime()) fields.natural("time_ms", info.time.unix_ms);
  pack_default_level(fields, "r", defaults.r);
  pack_default_level(fields, "w", defaults.w);
}

void pack_member(Packer& packer, const port::MemberInfo& member, std::optional<ring::Standing> standing) {
  const wire::MemberUpdate& update = member.update;
  const bool has_security = member.usage && member.usage->security;
  Fields fields(packer, 12 + standing.has_value() + member.slow_disk + member.usage.has_value() + has_security +
                            !update.machine.empty());
  fields.id("id", update.node.value);
  fields.text("name", update.name);
  fields.text("zone", update.zone);
  fields.natural("weight", update.weight);
  fields.text("state", name_of(update.state));
  fields.natural("generation", update.generation.value);
  fields.natural("incarnation", update.incarnation);
  fields.address("peer", update.peer);
  fields.address("client", update.client);
  fields.boolean("in_ring", member.in_ring);
  fields.boolean("self", member.self);
  fields.text("release", release_of(update));
  if (!update.machine.empty()) fields.text("machine", update.machine);
  if (standing) fields.text("standing", word_for(*standing));
  if (member.slow_disk) fields.boolean("slow_disk", true);
  if (member.usage) pack_usage(packer, *member.usage);
  if (has_security) pack_security(packer, *member.usage->security);
}

void pack_members(Packer& packer, const std::vector<port::MemberInfo>& members) {
  packer.pack_array(static_cast<std::uint32_t>(members.size()));
  for (const auto& member : members) pack_member(packer, member);
}

void pack_status(Packer& packer, const port::StatusReply& status) {
  std::vector<std::string> warnings = status.warnings;
  for (const auto& collection : status.collections)
    if (std::string warning = collection.warning(); !warning.empty()) warnings.push_back(std::move(warning));
  Fields fields(packer, 16 + !warnings.empty() + !status.collections.empty() + status.failures_tolerated.has_value() +
                            status.backup_age_ms.has_value() + status.users_age_ms.has_value());
  fields.boolean("ready", status.ready);
  fields.id("cluster_id", status.cluster.value);
  fields.natural("epoch", status.epoch.value);
  fields.natural("replicas", status.replicas);
  fields.natural("partitions", status.partitions);
  fields.natural("partitions_below_quorum", status.partitions_below_quorum);
  fields.natural("partitions_degraded", status.partitions_degraded);
  if (status.failures_tolerated) fields.natural("failures_tolerated", *status.failures_tolerated);
  wire::pack_str(packer, "members");
  pack_members(packer, status.members);
  wire::pack_str(packer, "change");
  if (status.change)
    pack_change_status(packer, *status.change);
  else
    packer.pack_nil();
  fields.array("waiting", status.waiting.size());
  for (const port::WaitingJoiner& joiner : status.waiting) {
    Fields entry(packer, 3);
    entry.id("node", joiner.node.value);
    entry.text("name", joiner.name);
    entry.address("peer", joiner.peer);
  }
  fields.array("problems", status.problems.size());
  for (const port::Problem& problem : status.problems) {
    Fields entry(packer, 2);
    entry.text("what", problem.what);
    entry.text("advice", problem.advice);
  }
  fields.array("garbage", std::ranges::count_if(status.garbage, &port::Garbage::amount));
  for (const port::Garbage& garbage : status.garbage) {
    if (garbage.amount == 0) continue;
    Fields entry(packer, 4);
    entry.text("kind", garbage.kind);
    entry.natural("amount", garbage.amount);
    entry.text("waits_for", garbage.waits_for);
    entry.text("text", garbage.text);
  }
  fields.array("others", status.others.size());
  for (const port::Reach& other : status.others) {
    Fields entry(packer, 2);
    entry.id("node", other.node.value);
    entry.array("missed", other.missed.size());
    for (const NodeId node : other.missed) wire::pack_str(packer, to_string(node));
  }
  if (status.backup_age_ms) fields.natural("backup_age_ms", *status.backup_age_ms);
  if (status.users_age_ms) fields.natural("users_age_ms", *status.users_age_ms);
  fields.boolean("upgrade_finished", status.upgrade_finished);
  fields.boolean("upgrade_pending", status.upgrade_pending);
  pack_security(packer, status.security);
  pack_texts(fields, packer, "warnings", warnings);
  if (!status.collections.empty()) fields.array("collections", status.collections.size());
  for (const auto& collection : status.collections) {
    Fields entry(packer, 3 + !collection.name.empty());
    entry.bytes("bucket", collection.bucket);
    if (!collection.name.empty()) entry.bytes("name", collection.name);
    entry.natural("items", collection.items);
    entry.natural("bytes", collection.bytes);
  }
}

void pack_stats(Packer& packer, const port::StatsReply& stats) {
  Fields fields(packer, static_cast<std::uint32_t>(stats.counters.size()));
  for (const auto& [name, value] : stats.counters) fields.natural(name, value);
}

void pack_default_level(Fields& fields, std::string_view name, QuorumLevel level) {
  if (level.kind == QuorumLevel::Kind::number) return fields.natural(name, level.number);
  if (level != QuorumLevel()) fields.text(name, level_name(level));
}

}  // namespace starling::gateway
