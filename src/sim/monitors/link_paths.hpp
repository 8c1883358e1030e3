#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "storage/commands.hpp"

namespace starling::sim {

class Host;

/// How often the nodes of linked sites have taken each path that their faults are meant to provoke.
using PathCounts = std::map<std::string_view, std::uint64_t>;

/// Adds the paths that a storage command has taken.
void count_link_paths(const storage::Command& command, const storage::Answer& answer, PathCounts& counts);
/// Adds the paths that the host's notices have shown so far.
void count_link_paths(const Host& host, PathCounts& counts);

}  // namespace starling::sim
