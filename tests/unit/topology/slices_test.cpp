#include "ring/slices.hpp"

#include <doctest/doctest.h>

#include "base/random.hpp"
#include "ring/balance.hpp"
#include "ring/change.hpp"
#include "ring/plan.hpp"
#include "topology/intent.hpp"

using namespace starling;

namespace {

/// A ring whose machines are called "0", "1" and so on.
struct SlicedRing {
  /// Returns new nodes: `counts[i]` of them on machine i.
  std::vector<ring::Member> nodes(const std::vector<std::uint64_t>& counts) {
    std::vector<ring::Member> members;
    for (std::size_t machine = 0; machine < counts.size(); ++machine)
      for (std::uint64_t i = 0; i < counts[machine]; ++i)
        members.push_back({.id = {random.nonzero()},
                           .zone = std::to_string(machine % zones),
                           .weight = static_cast<std::uint32_t>(1 + random.below(heaviest)),
                           .machine = std::to_string(machine)});
    return members;
  }

  void found(const std::vector<std::uint64_t>& counts, ring::Upgrade upgrade = ring::Upgrade::to_0_6) {
    auto members = nodes(counts);
    if (upgrade == ring::Upgrade::to_0_6) ring::number_slices(members);
    now = ring::Ring::make({.cluster = {7},
                            .epoch = {1},
                            .replicas = 3,
                            .members = members,
                            .present = ring::plan(members, partitions, 3).value(),
                            .policy = {.upgrade = upgrade}})
              .value();
    check_settled();
  }
  void finish_upgrade() { now = ring::with_policy(*now, {.upgrade = ring::Upgrade::to_0_6}); }

  /// Carries out the intent and the changes that follow it. Returns how many replicas they copy.
  std::size_t change(const topology::Intent& intent, const std::set<NodeId>& away = {}) {
    const ring::Ring begun = topology::begin(*now, intent, away).value();
    CHECK(ring::may_follow(*now, begun));
    CHECK(topology::fulfils(begun, intent));
    const std::size_t copied = follow(topology::series_from(begun, away));
    const std::size_t later = follow(topology::series_from(*now, {}));
    check_settled();
    return copied + later;
  }
  std::size_t follow(const std::vector<ring::Ring>& series) {
    CHECK(series.size() <= 8);
    std::size_t copied = 0;
    for (const ring::Ring& next : series) {
      for (std::uint16_t p = 0; p < partitions; ++p)
        for (const NodeId owner : next.preference_list({p})) copied += !now->owns(owner, {p});
      now = next;
    }
    return copied;
  }

  /// A planner that ignores slices has nothing to move either, so balance and spread are as good as without them.
  void check_settled() const {
    CHECK(ring::decode_ring(encode(*now)).value() == *now);
    CHECK_FALSE(topology::rebalance(*now, {}));
    ring::RingParts parts = now->parts();
    for (ring::Member& member : parts.members) member.slice = 0;
    CHECK_FALSE(topology::rebalance(ring::Ring::make(parts).value(), {}));
  }

  std::vector<NodeId> on(std::string_view machine) const {
    std::vector<NodeId> found;
    for (const ring::Member& member : now->members())
      if (member.machine == machine) found.push_back(member.id);
    return found;
  }
  std::uint32_t partners() const { return ring::most_partners(now->parts().present); }

  Random random{1};
  std::uint64_t zones = 1, heaviest = 1;
  std::uint32_t partitions = 256;
  std::optional<ring::Ring> now;
};

}  // namespace

TEST_CASE_FIXTURE(SlicedRing, "a founding node has one partner on each other machine") {
  for (const std::uint64_t count : {2, 3, 4, 7}) {
    found({count, count, count});
    CHECK(partners() == 2);
  }
  found({4, 4, 2});
  CHECK(partners() == 4);
  zones = 3;
  found({4, 4, 4, 4, 4, 4});
  CHECK(partners() == 4);
}

TEST_CASE_FIXTURE(SlicedRing, "three nodes grow to twelve and to a fourth machine with the fewest moves") {
  found({1, 1, 1}, ring::Upgrade::to_0_5);
  finish_upgrade();
  SUBCASE("at once") { CHECK(change({.come = nodes({3, 3, 3})}) == 576); }
  SUBCASE("by machine") {
    for (const auto& added : {nodes({3}), nodes({0, 3}), nodes({0, 0, 3})}) CHECK(change({.come = added}) == 192);
  }
  CHECK(partners() == 2);
  CHECK(change({.come = nodes({0, 0, 0, 4})}) == 192);
  CHECK(partners() == 3);
  CHECK(change({.go = on("1")}) == 192);
  CHECK(partners() == 2);
  CHECK(change({.come = nodes({4, 0, 4, 4})}) == 384);
  CHECK(partners() == 2);
}

TEST_CASE_FIXTURE(SlicedRing, "a replacement takes over its predecessor's slice") {
  found({4, 4, 4});
  for (const NodeId node : on("0")) CHECK(change({.come = nodes({1}), .go = {node}, .swap = true}) == 64);
  CHECK(partners() == 2);
}

TEST_CASE_FIXTURE(SlicedRing, "an upgraded ring is regrouped only by an order, which can be aborted") {
  found({4, 4, 3}, ring::Upgrade::to_0_5);
  finish_upgrade();
  check_settled();
  CHECK(change({.come = nodes({0, 0, 1})}) == 64);
  now = ring::abort_change(topology::begin(*now, {.regroup = true}, {}).value());
  check_settled();
  CHECK(partners() == 8);
  CHECK(change({.regroup = true}) <= 576);
  CHECK(partners() == 2);
}

TEST_CASE_FIXTURE(SlicedRing, "a ring that an older release reads has no slices") {
  found({1, 1, 1}, ring::Upgrade::to_0_5);
  change({.come = nodes({1, 1, 1})});
  ring::RingParts parts = now->parts();
  CHECK_FALSE(ring::has_slices(parts.members));
  ring::number_slices(parts.members);
  CHECK_FALSE(ring::Ring::make(parts));
}

TEST_CASE_FIXTURE(SlicedRing, "slices keep balance and spread for any machines, zones and weights") {
  const auto counts = [&](std::uint64_t least) {
    std::vector<std::uint64_t> all(1 + random.below(6));
    for (std::uint64_t& count : all) count = least + random.below(4);
    return all;
  };
  const auto any = [&] { return now->members()[random.below(now->members().size())].id; };
  for (int round = 0; round < 60; ++round) {
    zones = 1 + random.below(4);
    heaviest = 1 + random.below(3);
    partitions = static_cast<std::uint32_t>(1 + random.below(64));
    found(counts(2));
    change({.come = nodes(counts(0)), .go = {any()}}, {any()});
    change({.replicas = static_cast<std::uint32_t>(1 + random.below(5))});
  }
}

TEST_CASE_FIXTURE(SlicedRing, "the partitions of a slice never change, or an upgrade would move data") {
  partitions = 8;
  found({2, 2, 2});
  const NodeId first = std::ranges::find(now->members(), 1U, &ring::Member::slice)->id;
  CHECK(now->partitions_of(first) == std::vector<PartitionId>{{0}, {2}, {5}, {7}});
}
