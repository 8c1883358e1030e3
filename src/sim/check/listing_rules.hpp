#pragma once

#include <map>

#include "sim/check/atomic_history.hpp"
#include "sim/check/violation.hpp"

namespace starling::sim {

/// A scan of all atomic keys.
struct AtomicListing {
  Instant began;
  Instant ended;
  std::map<std::size_t, AtomicAnswer> items;  ///< by key
};

/// The rule "listing": a listing is not linearizable, but it shows only written values, and of each of the first `keys`
/// keys nothing older than an answer that was given before it began.
void check_listing(const AtomicHistory& history, const AtomicListing& listing, std::size_t keys,
                   const AtomicTolerance& tolerance, Verdict& verdict);

}  // namespace starling::sim
