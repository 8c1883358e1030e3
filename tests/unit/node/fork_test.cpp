#include "node/fork.hpp"

#include <doctest/doctest.h>

#include "node/memory_of_cluster.hpp"
#include "ring/plan.hpp"
#include "storage/fork_records.hpp"

using namespace starling;
using namespace starling::node;

namespace {

constexpr NodeId here{1};
constexpr NodeId there{2};

Records directory() {
  const std::vector<ring::Member> members{{here, "a", 1}, {there, "b", 3}};
  const auto ring = ring::Ring::make({9}, {4}, 2, members, *ring::plan(members, 4, 2));
  const topology::ClusterRecord cluster{
      .cluster = {9}, .secret = {1, 2, 3}, .founder = here, .contacts = {{there, *parse_address("10.0.0.2:2")}}};
  return {{"ring", encode(*ring)}, {"cluster", encode(cluster)}, {"peers", "addresses"}, {"recovering", "lacks"}};
}

MemoryOfCluster recalled(const Records& records) { return recall({.node = forked(here, "copy"), .records = records}); }

}  // namespace

TEST_CASE("copies of all directories know each other, and nothing of their originals") {
  const auto records = forked(directory(), "copy");
  REQUIRE(records);
  REQUIRE(*records);
  const auto memory = recalled(**records);
  REQUIRE_MESSAGE(memory.unreadable.empty(), memory.unreadable);
  CHECK(memory.ring->cluster() != ClusterId{9});
  CHECK(memory.ring->epoch() == Epoch{4});
  REQUIRE(memory.ring->find(forked(there, "copy")));
  CHECK(memory.ring->find(forked(there, "copy"))->zone == "b");
  CHECK_FALSE(memory.ring->find(there));
  CHECK(memory.ring->partitions_of(forked(here, "copy")).size() == 4);
  CHECK(memory.cluster->secret != topology::decode_cluster_record(directory()["cluster"])->secret);
  CHECK(memory.cluster->contacts.empty());
  CHECK_FALSE((*records)->contains("peers"));
  CHECK((*records)->at("recovering") == "lacks");
}

TEST_CASE("a directory is forked once for each name, and never before it is in a cluster") {
  const Records once = **forked(directory(), "copy");
  CHECK_FALSE(forked(once, "copy")->has_value());
  const auto again = forked(once, "copy of the copy");
  REQUIRE(again->has_value());
  CHECK(recalled(**again).ring->cluster() != recalled(once).ring->cluster());
  CHECK_FALSE(forked(Records{}, "copy")->has_value());
  CHECK_FALSE(forked({{"cluster", directory()["cluster"]}}, "copy")->has_value());
}

TEST_CASE("a fork has its own actors, unless it is a copy of an earlier release's fork") {
  Records once = **forked(directory(), "copy");
  CHECK_FALSE(storage::is_unmarked_fork(once));
  CHECK_FALSE(storage::is_unmarked_fork(**forked(once, "copy of the copy")));
  once.erase(storage::own_actors_record);
  CHECK(storage::is_unmarked_fork(**forked(once, "copy of the copy")));
}

TEST_CASE("a directory that cannot be read is not forked") {
  Records damaged = directory();
  damaged["ring"] = "garbage";
  CHECK_FALSE(forked(damaged, "copy"));
}

TEST_CASE("a fork has neither the links nor the consumers of its original, and writes every bucket") {
  Records records = directory();
  ring::RingParts parts = ring::decode_ring(records["ring"])->parts();
  parts.policy.upgrade = ring::newest_release.upgrade;
  parts.policy.sites = {.links = {{.name = "west", .cluster = {5}, .addresses = {"10.1.0.1:4700"}}},
                        .consumers = {{.name = "west", .cluster = {5}}},
                        .homes = {.others = {.term = 1, .site = {5}}}};
  records["ring"] = encode(ring::Ring::make(parts).value());
  const ring::Ring copy = recalled(**forked(records, "copy")).ring.value();
  CHECK(copy.policy().sites.empty());
  CHECK(copy.policy().sites.homes.of("locks").is_open_at(copy.cluster()));
}
