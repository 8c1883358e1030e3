#pragma once

#include <cstddef>

#include "sim/world/world.hpp"

/// Gives a cluster the past of an old one, in less time than living through it takes. All its hosts must be ready.
namespace starling::sim {

/// Holds the keys that restore_foreign_keys() brings. No client writes them.
inline constexpr BytesView restored_bucket = "restored";

/// Each partition gets so many actors whose writes are all deleted and reaped.
void add_former_actors(World& world, Random& random, std::size_t count);
/// Restarts each node with so many departed ones in its saved list, as release 0.6.0 has kept them.
void add_former_members(World& world, Random& random, std::size_t count);
/// Restores the backup of another old cluster: either all of it, or a selection whose history the operator then closes.
void restore_foreign_keys(World& world, Random& random);

/// Does some of the above.
void make_old(World& world, Random random);

}  // namespace starling::sim
