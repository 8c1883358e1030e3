#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "sim/check/holding.hpp"
#include "sim/check/violation.hpp"
#include "sim/world/world.hpp"

namespace starling::sim {

/// What all replicas in service hold, read from their disks, not asked of their nodes: of each of
/// the keys, and of any other that they have. Everybody must be ready.
struct Dump {
  std::vector<Holding> holdings;
  std::vector<Owing> owings;
  Instant at;
  bool files_differ{};  ///< replicas disagree on the keys of FileClients, on chunks or on atomic keys
  bool recovering{};  ///< a replica lacks writes that it had, and so refuses reads: the rest says little
  /// What cannot be read, keys that nobody ever wrote, and Merkle trees that are not those of the rows, or not the
  /// same on all replicas.
  std::vector<Violation> violations;
};
Dump dump(World& world, const std::set<std::size_t>& keys);
/// Of the first keys.
Dump dump(World& world, std::size_t keys);

/// Whether the rule of convergence is kept.
bool converged(const Dump& dump);

/// The replicas of a key; empty where no ring is known.
std::vector<NodeId> replicas_of(World& world, std::size_t key);

}  // namespace starling::sim
