#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "ring/member.hpp"

namespace starling::ring {

/// A failure domain: the members first..end-1, in the order of sort_by_domain().
struct Domain {
  std::size_t first{}, end{};
  std::uint64_t weight{};  ///< the sum over its members

  std::size_t size() const { return end - first; }
};

/// Returns the name of the machine with which the member fails, whatever its zone. Without a name, that is its id.
std::string machine_of(const Member& member);
/// Counts the members of each machine, without those that are leaving.
std::map<std::string, std::size_t> machine_sizes(std::span<const Member> members);

/// Sorts by zone, machine, slice and id.
void sort_by_domain(std::span<Member> members);

/// The two levels that placement obeys. A preference list spans as many zones as it can, and has at most one member of
/// each machine.
///
/// With fewer machines than replicas, the second rule is impossible. Each machine then counts as a zone and each member
/// as a machine, so that a list spans all machines, and with them all zones.
struct Domains {
  Domains() = default;
  /// `members` are sorted by domain. `length` is that of a preference list.
  Domains(std::span<const Member> members, std::uint32_t length);

  std::span<const Domain> machines_in(const Domain& zone) const {
    return std::span(machines).first(machine_of[zone.end - 1] + 1).subspan(machine_of[zone.first]);
  }

  std::vector<Domain> zones;
  std::vector<Domain> machines;
  std::vector<std::size_t> zone_of;  ///< by member
  std::vector<std::size_t> machine_of;
};

}  // namespace starling::ring
