#pragma once

#include <cstdint>

#include "causal/object.hpp"
#include "format/key.hpp"
#include "port/peers.hpp"

/// An expiry crosses a link like a delete. So a site must not remove a value that another site may have touched,
/// however long their link is down.
///
/// It waits until each of its sources has delivered past the deadline. A site that only pulls from it has no way to
/// send its touches. The wait for that site ends with a contact after the deadline, unless it has taken over the homes:
/// then its clients use the values, and the operator will add the link back.
///
/// A site cannot touch a value that it has never got. Values that were written after it was closed out therefore go as
/// usual, which bounds the garbage.
namespace starling::expiry {

/// Returns the latest deadline up to which the plain values of the partition may be removed, or UINT64_MAX without
/// other sites. A removal must take it before it reads the replicas.
std::uint64_t delivery_bound(const port::View& view, PartitionId partition);
/// Returns the bound for one key. Atomic and internal keys have none. `row` must be equal at the replicas that are
/// read.
std::uint64_t delivery_bound(const port::View& view, const ring::Key& key, const causal::Object* row = nullptr);

}  // namespace starling::expiry
