#pragma once

#include <optional>
#include <vector>

#include "base/address.hpp"
#include "membership/former_members.hpp"
#include "membership/members.hpp"
#include "membership/schedule.hpp"

namespace starling::membership {

/// Gossip to dead and stopped members of the ring and to absent seeds, for ever: a partition of any
/// length ends in one cluster again, and a node that everybody lost finds one that listens. Each is
/// tried by about two live members in a probe period, however large the cluster: so a node that is really
/// gone costs little, and one that is back is found within a few periods (after m of them it is still
/// missed with probability e^−2m).
class Outreach {
 public:
  Outreach(Duration period, const FormerMembers& former, Random random)
      : period_(period), former_(former), random_(random) {}

  void set_seeds(std::vector<Address> seeds) { seeds_ = std::move(seeds); }

  struct Contact {
    Address address;
    NodeId node;  ///< zero: a seed
  };
  /// At the start: a few of those that we miss, at once. Of nodes that start together the last one finds all others.
  std::vector<Contact> begin(const Members& members, Address ourselves, Instant now);
  /// Takes this period's turn: whom to try now, if anybody.
  std::optional<Contact> take_turn(const Members& members, Address ourselves, Instant now);
  /// One of the nodes that we miss, at once.
  std::optional<Contact> choose(const Members& members, Address ourselves);

  Instant deadline() const { return next_; }

 private:
  std::vector<Contact> missed(const Members& members, Address ourselves) const;

  Duration period_;
  const FormerMembers& former_;
  Random random_;
  std::vector<Address> seeds_;
  Instant next_{never};
};

}  // namespace starling::membership
