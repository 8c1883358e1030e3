#pragma once

#include <cstdint>

#include "causal/object.hpp"
#include "format/key.hpp"
#include "port/peers.hpp"

/// An expiry crosses a link like a delete. So a site must not remove a value that another site may have touched,
/// however long their link is down.
///
/// It waits until each of its sources has delivered past the deadline, and each consumer has accounted for the touches
/// that no link brings (wire::Extensions). A one-way standby of release 0.6.0 cannot do that. The wait for it ends with
/// a contact after the deadline, unless it has taken over the homes: then the operator will add the link back.
///
/// Along a chain, each source also says how far its own sources have delivered (wire::Delivery).
///
/// A site cannot touch a value that it has never got. Values that were written after it was closed out therefore go as
/// usual, which bounds the garbage.
namespace starling::expiry {

/// Returns the latest deadline up to which the plain values of the partition may be removed, or UINT64_MAX without
/// other sites. A removal must take it before it reads the replicas.
std::uint64_t delivery_bound(const port::View& view, PartitionId partition);
/// Returns the bound for one value of a key. Atomic and internal keys have none. `row` is what the replicas hold. If it
/// and `sibling` are null, the bound leaves out what depends on the value, and must be taken again with it.
std::uint64_t delivery_bound(const port::View& view, const ring::Key& key, const causal::Object* row,
                             const causal::Sibling* sibling);

/// Returns whether another site may have removed this expired value of a filled row, although the consumer, or a site
/// behind it, may have extended it. Only a replica of the key can rule that out.
bool awaits_consumer(const port::View& view, const ring::Consumer& consumer, const ring::Key& key,
                     const causal::Object& row, const causal::Sibling& sibling);

/// Removes from a plain key's row what has expired and waits for no site. Returns whether there was anything.
bool remove_due(const port::View& view, const ring::Key& key, causal::Object& row);

}  // namespace starling::expiry
