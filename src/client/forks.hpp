#pragma once

#include <cstdint>

namespace starling::client {

/// Returns the fork generation of this process. State from another generation belongs to a parent: its threads are gone
/// and its random sequence is shared.
std::uint64_t forks();

}  // namespace starling::client
