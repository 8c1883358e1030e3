#pragma once

#include <cstdint>
#include <span>

#include "ring/layout.hpp"
#include "ring/loads.hpp"
#include "ring/slices.hpp"

namespace starling::ring {

/// Lists of `length` members within the fair bounds, with the fewest places outside their members' slices. Of those,
/// the ones that differ least from `present`. Where it has a choice it mixes, by chance that is the same each time.
///
/// This is a flow of least cost from lists over their zones and machines to members: a place that is kept costs
/// nothing, a new one 1, and one outside its slice more than all new ones. The bounds allow a flow of fractions (each
/// member has the same part of every list), hence a whole one; shortest augmenting paths keep the cost least
/// (Busacker, Gowen 1960), all shortest ones of a length being taken at once (Dinic 1970).
Lists closest_lists(const Lists& present, const Domains& domains, const FairBounds& fair, const Slices& slices,
                    std::uint32_t length);

}  // namespace starling::ring
