#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "ring/member.hpp"

/// Predicts how evenly placement loads a set of members, without computing an assignment. Leaving members are ignored.
namespace starling::ring {

/// The largest tolerable ratio of two members' loads. It admits a ratio of two, as with five nodes in three zones.
inline constexpr double skew_max = 2.01;

/// Returns the number of partitions for a cluster that is to grow to `nodes`: a power of two from 256 to
/// partitions_max that gives each node at least 12 replicas, if there is one.
std::uint32_t partitions_for(std::size_t nodes, std::uint32_t replicas);

struct Share {
  Member member;
  double fraction{};   ///< of all partitions, before rounding
  double by_weight{};  ///< the same if there were no zones and machines
};

/// Returns the members' shares, sorted by zone, or nothing if a ring would refuse these members.
std::vector<Share> shares_of(std::span<const Member> members, std::uint32_t replicas);

struct Overload {
  Share joiner;
  double others{};  ///< the mean fraction of the present members after the join
};

/// Returns the members that are new in `after` and that zones or machines would load more than skew_max times as
/// heavily as the present members. A node that relieves or replaces an equally loaded member of its zone is exempt.
std::vector<Overload> overloaded_joiners(std::span<const Member> before, std::span<const Member> after,
                                         std::uint32_t replicas);

}  // namespace starling::ring
