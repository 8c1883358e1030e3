#pragma once

#include "membership/membership.hpp"
#include "node/config.hpp"
#include "node/fork.hpp"
#include "port/client.hpp"
#include "ring/ring.hpp"

namespace starling::node {

/// Marks a single-node cluster that was created automatically for lack of seeds. Once seeds are configured, the node
/// should join their cluster instead.
inline constexpr const char* lone_record_name = "alone";

/// Returns the records without that cluster, or nullopt if they have another. Requires that the node never stored data.
Result<std::optional<Records>> without_lone_cluster(const Records& records);

/// Returns a problem if the node stays alone despite having seeds. `records` are those read at boot.
std::optional<port::Problem> still_alone_problem(const Records& records, const ring::Ring& ring, const Config& config);

/// Warns the first node of a cluster that has grown, if it still has no seeds.
std::optional<std::string> seedless_warning(const ring::Ring& ring, const Config& config);

/// Reports a node that has founded a cluster for lack of seeds, at the address of another cluster's member.
std::optional<port::Problem> emptied_member_problem(const membership::Membership& membership, const ring::Ring& ring,
                                                    const Config& config, Instant now);

/// Reports a node of another cluster that keeps contacting this one, usually because it was meant to join.
std::optional<port::Problem> foreign_node_problem(const membership::Membership& membership, Instant now);

}  // namespace starling::node
