#pragma once

#include <optional>
#include <vector>

#include "causal/seen.hpp"

namespace starling::causal {

/// Another site's `seen`, with the conditions under which a replica may adopt it. A dot that is seen and in no row
/// counts as replaced, so the replica must first have every write that is still stored. Its own `seen` proves that,
/// whichever way the rows have come.
struct Offer {
  Seen required;  ///< includes each dot of `seen` that is in a plain row of the source
  Seen seen;
  VersionVector reaped{};  ///< the source may have no row for the deletes up to these dots
  /// Each value among `required` that the source has seen and no longer holds has got a tombstone, which is required.
  bool compared{};
  /// The dots that the source may have adopted itself. They can be this site's own, and name registers or chunks, which
  /// never cross. So they are required too, until it is known that no replica here has them.
  Seen relayed{};
};

/// Returns the offered dots, or their aliases, that a replica has and the offer does not require.
Seen uncompared_dots(const Offer& offer, const Seen& own);
/// Returns whether a replica has received writes that the offer's comparison has missed. The source may have deleted
/// them without a trace, so the replica must not adopt the offer.
bool is_outdated(const Offer& offer, const Seen& own);

/// The offers that one replica of a partition cannot adopt yet. Forgetting one is always safe.
class WaitingOffers {
 public:
  /// Beyond this number, the latest offers are combined into one. The oldest therefore never waits for a later row.
  static constexpr std::size_t separate_max = 16;

  void add(Offer offer);
  /// Stops waiting for these relayed dots.
  void waive(const Seen& unclaimed);
  /// Removes and returns an offer that adds to `own` and may be adopted. Drops those that will never be.
  std::optional<Offer> take_met(const Seen& own);
  bool empty() const { return offers_.empty(); }

 private:
  std::vector<Offer> offers_;  ///< oldest first
};

}  // namespace starling::causal
