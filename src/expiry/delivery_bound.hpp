#pragma once

#include <cstdint>

#include "format/key.hpp"
#include "port/peers.hpp"

namespace starling::expiry {

/// Returns the latest deadline of a plain value whose touches at linked sites have all arrived at a majority here, or
/// UINT64_MAX without links. A removal must take it before it reads the replicas.
std::uint64_t delivery_bound(const port::View& view, PartitionId partition);
/// Returns the bound for one key. Atomic and internal keys have none.
std::uint64_t delivery_bound(const port::View& view, const ring::Key& key);

}  // namespace starling::expiry
