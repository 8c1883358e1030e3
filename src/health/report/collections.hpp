#pragma once

#include <vector>

#include "port/client.hpp"
#include "ring/ring.hpp"

namespace starling::health {

/// Returns the largest collections in the members' usage, and every one that takes a quarter of an owner's index or
/// disk.
std::vector<port::LargeCollection> largest_collections(const ring::Ring& ring,
                                                       const std::vector<port::MemberInfo>& members);

}  // namespace starling::health
