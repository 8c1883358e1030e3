#pragma once

#include <algorithm>
#include <vector>

#include "base/time.hpp"
#include "sim/check/exemptions.hpp"

namespace starling::sim {

/// How far the clocks of a run may have moved a deadline.
struct Clocks {
  /// Deadlines are whole milliseconds.
  static constexpr Duration rounding = 3ms;

  /// An interval in which the nodes knew the time inexactly, or wrong clocks were not outvoted.
  struct Fault {
    Exemption kind{};  ///< clock_uncertainty or two_clocks, which only prolong lives, or wrong_clocks
    Instant since;
    Instant until;
    Duration error{};
  };

  /// Returns by how much a value that lives in this interval may expire early.
  Duration early(Instant from, Instant to, Exemptions allowed) const {
    return rounding + 2 * error(Exemption::wrong_clocks, from, to, allowed);
  }
  /// Returns by how much a deadline may be delayed when it is set, or when it is tested, in this interval.
  Duration late(Instant from, Instant to, Exemptions allowed) const {
    return rounding + (allowed.has(Exemption::clock_uncertainty) ? uncertainty / 2 : 0s) +
           error(Exemption::clock_uncertainty, from, to, allowed) +
           std::max(error(Exemption::two_clocks, from, to, allowed), error(Exemption::wrong_clocks, from, to, allowed));
  }

  /// Adds the clocks of another site.
  void add(const Clocks& other) {
    uncertainty = std::max(uncertainty, other.uncertainty);
    faults.insert(faults.end(), other.faults.begin(), other.faults.end());
  }

  Duration uncertainty{};  ///< of setting and testing together, on a network without faults
  std::vector<Fault> faults{};

 private:
  Duration error(Exemption kind, Instant from, Instant to, Exemptions allowed) const {
    Duration most{};
    for (const Fault& fault : faults)
      if (fault.kind == kind && allowed.has(kind) && fault.since <= to && fault.until >= from)
        most = std::max(most, fault.error);
    return most;
  }
};

}  // namespace starling::sim
