#include "node/lone_cluster.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "base/node_files.hpp"
#include "topology/cluster_record.hpp"

namespace starling::node {

namespace {

bool has_other_seeds(const Config& config) {
  return std::ranges::any_of(config.seeds, [&](const Address& seed) {
    return seed != config.peer && std::ranges::count(config.siblings, seed) == 0;
  });
}

bool is_alone(const Records& records, const ring::Ring& ring) {
  return records.contains(lone_record_name) && ring.version({0}) == Epoch{1} && ring.members().size() == 1;
}

}  // namespace

Result<std::optional<Records>> without_lone_cluster(const Records& records) {
  const auto ring_record = records.find(topology::ring_record_name);
  if (ring_record == records.end()) return std::nullopt;
  const auto ring = ring::decode_ring(ring_record->second);
  if (!ring) return std::unexpected(ring.error());
  if (!is_alone(records, *ring)) return std::nullopt;
  return Records{};
}

std::optional<port::Problem> still_alone_problem(const Records& records, const ring::Ring& ring, const Config& config) {
  if (!is_alone(records, ring) || (!has_other_seeds(config) && !config.seeds_named)) return std::nullopt;
  return port::Problem{
      "this node stays a single-node cluster although cluster.seeds names others: it already stores data, or is one of "
      "the seeds",
      with_node_files("to join them: 'kvcli export FILE' if you need its data, stop it, delete its files, start it, "
                      "and 'kvcli import FILE'. To keep it alone, remove cluster.seeds")};
}

std::optional<std::string> seedless_warning(const ring::Ring& ring, const Config& config) {
  if (ring.members().size() <= 1 + config.siblings.size() || config.init == InitMode::never ||
      has_other_seeds(config) || config.seeds_named)
    return std::nullopt;
  return "cluster.seeds names no other node here, so this node would not find its cluster after a lost disk: add some";
}

std::optional<port::Problem> emptied_member_problem(const membership::Membership& membership, const ring::Ring& ring,
                                                    const Config& config, Instant now) {
  if (ring.members().size() > 1 + config.siblings.size() || has_other_seeds(config) ||
      !membership.strangers().expects_member(now))
    return std::nullopt;
  return port::Problem{
      "this node is a cluster of its own, but another cluster expects a member at its address",
      with_node_files(fmt::format(
          "if that member has lost its data directory: stop this node, set cluster.seeds to {}, and start it "
          "without the files of this cluster's nodes. 'kvcli export FILE' first saves what was written here. Otherwise "
          "give it another peer address",
          to_string(membership.strangers().recent_caller(now).value())))};
}

std::optional<port::Problem> foreign_node_problem(const membership::Membership& membership, Instant now) {
  const auto caller = membership.strangers().recent_caller(now);
  if (!caller) return std::nullopt;
  for (const auto& member : membership.members())
    if (member.peer == *caller && member.state == wire::MemberState::alive) return std::nullopt;  // it has joined since
  return port::Problem{"the node at " + to_string(*caller) + " contacts this node, but belongs to a separate cluster",
                       "if it should join this cluster, run 'kvcli status' there for the steps. Otherwise remove this "
                       "node's address from its cluster.seeds, or from its members with 'kvcli cluster remove'"};
}

}  // namespace starling::node
