#include "node/fork.hpp"

#include <utility>

#include "admin/exclusion/replica.hpp"
#include "base/byte_stream.hpp"
#include "base/hash.hpp"
#include "node/memory_of_cluster.hpp"
#include "recovery/recovering.hpp"
#include "storage/fork_records.hpp"
#include "storage/transient_records.hpp"

namespace starling::node {

namespace {

/// Derives a non-zero id from the old id and the fork's name.
std::uint64_t new_id(std::uint64_t id, std::string_view name) {
  ByteWriter out(8 + name.size());
  out.fixed64(id);
  out.bytes(name);
  return hash64(std::move(out).take()) | 1;
}

void rename(ring::Assignment& assignment, std::string_view name) {
  for (ring::PreferenceList& list : assignment)
    for (NodeId& node : list) node = node::forked(node, name);
}

Result<ring::Ring> forked_ring(const ring::Ring& ring, std::string_view name) {
  ring::RingParts parts = ring.parts();
  parts.cluster = ClusterId{new_id(parts.cluster.value, name)};
  for (ring::Member& member : parts.members) {
    member.id = node::forked(member.id, name);
    member.incarnation = 0;
  }
  parts.ancestors.clear();
  rename(parts.present, name);
  rename(parts.next, name);
  if (parts.policy.secret) parts.policy.secret = mac_of(*parts.policy.secret, name);
  parts.policy.sites = {.homes = ring::detached(parts.policy.sites.homes, ring.cluster())};
  return ring::Ring::make(std::move(parts));
}

}  // namespace

NodeId forked(NodeId node, std::string_view name) { return {new_id(node.value, name)}; }

Result<std::optional<Records>> forked(const Records& records, std::string_view name) {
  const auto ring_record = records.find(topology::ring_record_name);
  const auto cluster_record = records.find(topology::cluster_record_name);
  if (ring_record == records.end() || cluster_record == records.end()) return std::nullopt;
  if (const auto fork = records.find(storage::fork_record); fork != records.end() && fork->second == name)
    return std::nullopt;
  const auto known = ring::decode_ring(ring_record->second);
  if (!known) return std::unexpected(known.error());
  auto cluster = topology::decode_cluster_record(cluster_record->second);
  if (!cluster) return std::unexpected(cluster.error());
  const auto ring = forked_ring(*known, name);
  if (!ring) return std::unexpected(ring.error());

  cluster->cluster = ring->cluster();
  cluster->founder = forked(cluster->founder, name);
  cluster->secret = mac_of(cluster->secret, name);  // invalidates the original's contexts
  cluster->contacts.clear();
  Records kept{{topology::ring_record_name, encode(*ring)},
               {topology::cluster_record_name, topology::encode(*cluster)},
               {storage::fork_record, Bytes(name)}};
  if (!storage::is_unmarked_fork(records)) kept.emplace(storage::own_actors_record, "1");
  for (const char* stays : {fence_record_name, admin::ExclusionReplica::record_name, recovery::Recovering::record_name,
                            storage::lost_ranges_record})
    if (const auto record = records.find(stays); record != records.end()) kept.insert(*record);
  for (const auto& record : records)
    if (record.first.starts_with(storage::baseline_prefix)) kept.insert(record);
  return kept;
}

}  // namespace starling::node
