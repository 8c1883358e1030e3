#include "ring/skew.hpp"

#include <algorithm>
#include <bit>
#include <map>
#include <set>
#include <string>

#include "ring/loads.hpp"
#include "ring/ring.hpp"

namespace starling::ring {

namespace {

/// So many partitions that rounding does not matter.
constexpr std::uint32_t share_resolution = 1U << 26;

std::vector<double> fractions_of(std::span<const Member> sorted, std::uint32_t replicas) {
  const auto length = static_cast<std::uint32_t>(std::min<std::size_t>(replicas, sorted.size()));
  std::vector<double> fractions;
  for (const std::uint32_t load : fair_loads(sorted, Domains(sorted, length), share_resolution, length))
    fractions.push_back(static_cast<double>(std::max(load, 1U)) / share_resolution);
  return fractions;
}

}  // namespace

std::uint32_t partitions_for(std::size_t nodes, std::uint32_t replicas) {
  constexpr std::size_t replicas_per_node = 12;
  constexpr std::size_t partitions_least = 256;
  const std::size_t needed = (nodes * replicas_per_node + replicas - 1) / replicas;
  return static_cast<std::uint32_t>(std::clamp<std::size_t>(std::bit_ceil(needed), partitions_least, partitions_max));
}

std::vector<Share> shares_of(std::span<const Member> members, std::uint32_t replicas) {
  std::vector<Member> staying(members.begin(), members.end());
  std::erase_if(staying, [](const Member& member) { return member.standing == Standing::leaving; });
  if (!checked_members(staying)) return {};
  sort_by_domain(staying);
  std::vector<Member> unlabelled;
  for (const Member& member : staying) unlabelled.push_back({.id = member.id, .zone = {}, .weight = member.weight});
  const auto fractions = fractions_of(staying, replicas);
  const auto by_weight = fractions_of(unlabelled, replicas);
  std::vector<Share> shares;
  for (std::size_t i = 0; i < staying.size(); ++i) shares.push_back({staying[i], fractions[i], by_weight[i]});
  return shares;
}

std::vector<Overload> overloaded_joiners(std::span<const Member> before, std::span<const Member> after,
                                         std::uint32_t replicas) {
  constexpr double rounding = 1.001;
  std::set<NodeId> present;
  std::map<std::string, double> heaviest;  // by zone, per unit of weight
  for (const Share& share : shares_of(before, replicas)) {
    present.insert(share.member.id);
    double& most = heaviest[share.member.zone];
    most = std::max(most, share.fraction / share.member.weight);
  }
  const auto shares = shares_of(after, replicas);
  Share others;
  double count = 0;
  for (const Share& share : shares) {
    if (!present.contains(share.member.id)) continue;
    others.fraction += share.fraction;
    others.by_weight += share.by_weight;
    ++count;
  }
  std::vector<Overload> overloaded;
  for (const Share& share : shares) {
    const bool skewed = share.fraction * others.by_weight > skew_max * others.fraction * share.by_weight;
    const bool worse = share.fraction / share.member.weight > rounding * heaviest[share.member.zone];
    if (skewed && worse && !present.contains(share.member.id)) overloaded.push_back({share, others.fraction / count});
  }
  return overloaded;
}

}  // namespace starling::ring
