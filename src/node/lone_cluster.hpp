#pragma once

#include "membership/membership.hpp"
#include "node/config.hpp"
#include "node/fork.hpp"
#include "port/client.hpp"
#include "ring/ring.hpp"

namespace starling::node {

/// Kept while a node is in a cluster of itself alone that no operator has asked for: one that starts without seeds
/// founds it. Once its configuration names seeds it is meant to be in theirs.
inline constexpr const char* lone_record_name = "alone";

/// What the directory remembers once that cluster is forgotten. Nothing for a directory with another past. The caller
/// has made sure that this node never stored anything.
Result<std::optional<Records>> without_lone_cluster(const Records& records);

/// The node has not given that cluster up for the one of its seeds. `records` are those of the start.
std::optional<port::Problem> still_alone_problem(const Records& records, const ring::Ring& ring, const Config& config);

/// Reports a node of another cluster that keeps contacting this one, usually because it was meant to join.
std::optional<port::Problem> foreign_node_problem(const membership::Membership& membership, Instant now);

}  // namespace starling::node
