#include <algorithm>
#include <utility>

#include "base/byte_stream.hpp"
#include "ring/lineage.hpp"
#include "ring/ring.hpp"
#include "ring/slices.hpp"

namespace starling::ring {

namespace {

/// Format 3 appends the policy. It is used only for a policy that is not empty, because older releases refuse it.
/// The machine of each member follows, if any member names one. Format 4 always has the machines, and then the
/// incarnations, the fences, the ancestors, has_moved and replicas_before. Format 5 appends each member's slice, if any
/// member has one. In format 6, the standing of a member has `awaited_bit`.
constexpr std::uint8_t format_without_policy = required_release(Upgrade::none).ring_format;
constexpr std::uint8_t format_with_policy = Feature::policy.since.ring_format;
constexpr std::uint8_t awaited_bit = 0x80;
constexpr std::size_t member_bytes_min = 8 + 1 + 1 + 1;
constexpr std::uint64_t lineages_max = 1024;

std::vector<Member> read_members(ByteReader& in) {
  const std::size_t count = in.count(member_bytes_min);
  in.require(count <= members_max);
  std::vector<Member> members;
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    const NodeId id{in.fixed64()};
    const BytesView zone = in.sized_bytes();
    const std::uint64_t weight = in.varint();
    const std::uint8_t byte = in.byte(), standing = byte & ~awaited_bit;
    in.require(byte == standing || standing == static_cast<std::uint8_t>(Standing::leaving));
    in.require(weight <= weight_max && standing <= static_cast<std::uint8_t>(last_standing) &&
               (members.empty() || members.back().id < id));
    members.push_back({.id = id,
                       .zone = std::string(zone),
                       .weight = static_cast<std::uint32_t>(weight),
                       .standing = static_cast<Standing>(standing),
                       .is_awaited = byte != standing});
  }
  return members;
}

/// Lists of places in the sorted members, all equally long.
Assignment read_assignment(ByteReader& in, const std::vector<Member>& members, std::size_t partitions) {
  const std::uint64_t length = in.varint();
  in.require(length != 0 && length <= replicas_max);
  Assignment assignment;
  for (std::size_t i = 0; i < partitions && !in.failed(); ++i) {
    PreferenceList& list = assignment.emplace_back();
    for (std::uint64_t place = 0; place < length; ++place) {
      const std::uint64_t index = in.varint();
      in.require(index < members.size());
      if (!in.failed()) list.push_back(members[static_cast<std::size_t>(index)].id);
    }
  }
  return assignment;
}

void write_assignment(ByteWriter& out, const Ring& ring, const Assignment& assignment) {
  out.varint(assignment.front().size());
  for (const PreferenceList& list : assignment)
    for (const NodeId owner : list) out.varint(static_cast<std::uint64_t>(ring.find(owner) - ring.members().data()));
}

/// How long ago: most partitions have not changed for as long as others.
std::vector<Epoch> read_versions(ByteReader& in, Epoch epoch, std::size_t partitions) {
  std::vector<Epoch> versions;
  for (std::size_t i = 0; i < partitions && !in.failed(); ++i) {
    const std::uint64_t age = in.varint();
    in.require(age < epoch.value);
    versions.push_back({epoch.value - age});
  }
  return versions;
}

/// As many as the epoch says, which for most clusters is none.
std::vector<LineageId> read_lineages(ByteReader& in, Epoch epoch) {
  in.require(lineage_of(epoch) <= lineages_max);
  std::vector<LineageId> lineages;
  while (!in.failed() && lineages.size() < lineage_of(epoch)) lineages.push_back({in.fixed64()});
  return lineages;
}

std::uint8_t format_for(const Policy& policy) {
  if (policy.allows(Feature::policy)) return required_release(policy.upgrade).ring_format;
  return policy == Policy{} ? format_without_policy : format_with_policy;
}

void write_history(ByteWriter& out, const RingParts& parts) {
  for (const Member& member : parts.members) out.varint(member.incarnation);
  for (const Member& member : parts.members) {
    out.varint(member.fenced_at.value);
    out.varint(member.stale_before.value);
  }
  out.varint(parts.ancestors.size());
  for (const std::uint64_t hash : parts.ancestors) out.fixed64(hash);
  out.byte(parts.has_moved ? 1 : 0);
  out.byte(static_cast<std::uint8_t>(parts.replicas_before));
}

void read_history(ByteReader& in, RingParts& parts) {
  for (Member& member : parts.members) member.incarnation = in.varint();
  for (Member& member : parts.members) {
    member.fenced_at = {in.varint()};
    member.stale_before = {in.varint()};
    in.require(member.fenced_at <= parts.epoch && member.stale_before <= parts.epoch);
  }
  parts.ancestors.resize(in.count(sizeof(std::uint64_t)));
  for (std::uint64_t& hash : parts.ancestors) hash = in.fixed64();
  const std::uint8_t has_moved = in.byte();
  parts.replicas_before = in.byte();
  in.require(parts.ancestors.size() <= ancestors_max && has_moved <= 1 && parts.replicas_before <= replicas_max);
  parts.has_moved = has_moved == 1;
}

void read_slices(ByteReader& in, std::vector<Member>& members) {
  for (Member& member : members) {
    const std::uint64_t slice = in.varint();
    in.require(slice <= members_max);
    member.slice = static_cast<std::uint32_t>(slice);
  }
  in.require(has_slices(members));
}

}  // namespace

Bytes encode(const Ring& ring) {
  const RingParts parts = ring.parts();
  const Bytes policy = parts.policy == Policy{} ? Bytes() : encode(parts.policy);
  std::size_t member_bytes = 0;
  for (const Member& member : parts.members) member_bytes += 32 + member.zone.size() + member.machine.size();
  ByteWriter out(64 + member_bytes + parts.present.size() * (2 * ring.replicas() + 1) * 2 + policy.size());
  out.byte(format_for(parts.policy));
  out.fixed64(parts.cluster.value);
  out.varint(parts.epoch.value);
  out.varint(parts.replicas);
  out.byte(static_cast<std::uint8_t>(parts.stage));
  out.varint(parts.members.size());
  for (const Member& member : parts.members) {
    out.fixed64(member.id.value);
    out.sized_bytes(member.zone);
    out.varint(member.weight);
    out.byte(static_cast<std::uint8_t>(member.standing) | (member.is_awaited ? awaited_bit : 0));
  }
  out.varint(parts.present.size());
  for (const Epoch version : parts.versions) out.varint(parts.epoch.value - version.value);
  write_assignment(out, ring, parts.present);
  if (!ring.settled()) write_assignment(out, ring, parts.next);
  for (const LineageId lineage : parts.lineages) out.fixed64(lineage.value);
  if (!policy.empty()) out.sized_bytes(policy);
  if (names_machines(parts.members) || parts.policy.allows(Feature::incarnations))
    for (const Member& member : parts.members) out.sized_bytes(member.machine);
  if (parts.policy.allows(Feature::incarnations)) write_history(out, parts);
  if (has_slices(parts.members))
    for (const Member& member : parts.members) out.varint(member.slice);
  return std::move(out).take();
}

Result<Ring> decode_ring(BytesView bytes) {
  ByteReader in(bytes);
  const std::uint8_t format = in.byte();
  if (format > newest_release.ring_format)
    return fail(ErrorCode::malformed, "malformed ring, or one in the format of a newer release");
  in.require(format >= format_without_policy);
  RingParts parts{.cluster = {in.fixed64()}, .epoch = {in.varint()}};
  const std::uint64_t replicas = in.varint();
  const std::uint8_t stage = in.byte();
  in.require(replicas <= replicas_max && stage <= static_cast<std::uint8_t>(last_stage));
  parts.replicas = static_cast<std::uint32_t>(replicas);
  parts.stage = static_cast<Stage>(stage);
  parts.members = read_members(in);
  const std::size_t partitions = in.count(1);
  in.require(partitions <= partitions_max);
  parts.versions = read_versions(in, parts.epoch, partitions);
  parts.present = read_assignment(in, parts.members, partitions);
  if (parts.stage != Stage::settled) parts.next = read_assignment(in, parts.members, partitions);
  parts.lineages = read_lineages(in, parts.epoch);
  if (format >= format_with_policy) {
    parts.policy = decode_policy(in.sized_bytes()).value_or(Policy{});
    in.require(format == format_for(parts.policy));
    if (!in.finished()) {
      for (Member& member : parts.members) member.machine = in.sized_bytes();
      in.require(names_machines(parts.members) || parts.policy.allows(Feature::incarnations));
    }
    if (parts.policy.allows(Feature::incarnations)) read_history(in, parts);
    if (!in.finished()) read_slices(in, parts.members);
  }
  in.require(parts.policy.allows(Feature::awaited_leavers) || std::ranges::none_of(parts.members, &Member::is_awaited));
  if (!in.finished()) return fail(ErrorCode::malformed, "malformed ring");
  auto ring = Ring::make(std::move(parts));
  if (!ring) return fail(ErrorCode::malformed, "malformed ring: " + ring.error().message);
  return ring;
}

}  // namespace starling::ring
