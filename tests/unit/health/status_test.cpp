#include "health/report/status.hpp"

#include <doctest/doctest.h>

#include <set>

#include "ring/plan.hpp"

using namespace starling;
using namespace starling::health;

namespace {

struct KnownPeers final : port::Peers {
  bool reachable(NodeId node) const override { return !gone.contains(node); }
  bool suspected(NodeId node) const override { return doubted.contains(node); }
  std::set<NodeId> gone;
  std::set<NodeId> doubted;
};

struct Cluster {
  Cluster() {
    std::vector<ring::Member> members;
    for (std::uint64_t id = 1; id <= 5; ++id) {
      members.push_back({NodeId{id}, "", 1});
      gossip.push_back({.node = {id}, .generation = {1}, .name = "n" + std::to_string(id)});
    }
    ring = *ring::Ring::make({9}, {1}, 3, members, *ring::plan(members, 16, 3));
  }

  void lose(std::uint64_t id, wire::MemberState state) {
    gossip[id - 1].state = state;
    peers.gone.insert({id});
  }
  port::StatusReply status(std::string waiting = {}) {
    return make_status({&*ring, list_members(gossip, &*ring, {1}), peers, std::move(waiting)});
  }

  std::optional<ring::Ring> ring;
  std::vector<wire::MemberUpdate> gossip;
  KnownPeers peers;
};

bool says(const port::StatusReply& status, const std::string& words) {
  for (const auto& problem : status.problems)
    if (problem.what.find(words) != std::string::npos) return !problem.advice.empty();
  return false;
}

}  // namespace

TEST_CASE_FIXTURE(Cluster, "a cluster that is well has no problems") {
  const auto reply = status();
  CHECK(reply.ready);
  CHECK(reply.problems.empty());
  CHECK(reply.partitions_degraded + reply.partitions_below_quorum == 0);
  CHECK(reply.members.size() == 5);
  CHECK(reply.members.front().self);
}

TEST_CASE_FIXTURE(Cluster, "a full disk is told, with what to do about it") {
  const auto reply = make_status({&*ring, list_members(gossip, &*ring, {1}), peers, {}, true});
  CHECK(reply.ready);
  CHECK(says(reply, "the disk of this node is full"));
}

TEST_CASE_FIXTURE(Cluster, "another member's lack of disk space, inodes or memory is reported") {
  const auto with = [&](const wire::Usage& usage) {
    auto known = list_members(gossip, &*ring, {1});
    known.back().usage = usage;
    return make_status({&*ring, known, peers, {}});
  };
  CHECK(with({.data_bytes = 80, .disk_free_bytes = 20, .index_entries = 79, .index_capacity = 100}).problems.empty());
  CHECK(says(with({.data_bytes = 95, .disk_free_bytes = 5}), "less than 10 % free"));
  CHECK(says(with({.disk_full = true}), "the disk of node '"));
  CHECK(says(with({.disk_full = true, .out_of_inodes = true}), "no free inodes"));
  CHECK(says(with({.index_entries = 80, .index_capacity = 100}), "low on memory"));
  CHECK(says(with({.index_entries = 100, .index_capacity = 100}), "no memory for new keys"));
}

TEST_CASE_FIXTURE(Cluster, "a collection is listed once, with a warning from a quarter of an owner's index or disk") {
  const auto with = [&](std::uint64_t items, std::uint64_t bytes) {
    auto known = list_members(gossip, &*ring, {1});
    for (auto& member : known)
      member.usage = {.data_bytes = 40,
                      .disk_free_bytes = 60,
                      .index_capacity = ring->owns(member.update.node, {0}) ? 100U : 1U,
                      .collections = {{"chat", "lobby", {}, items, bytes}}};
    const auto collections = make_status({&*ring, known, peers, {}}).collections;
    REQUIRE(collections.size() == 1);
    return collections.front();
  };
  CHECK(with(24, 24).warning().empty());
  CHECK(with(25, 1).warning().contains("25 % of the index memory of node 'n"));
  CHECK(with(1, 30).warning().starts_with("collection 'lobby' in bucket 'chat'"));
  CHECK(with(1, 30).warning().contains("30 % of the disk"));
}

TEST_CASE_FIXTURE(Cluster, "one dead node is named, and degrades its partitions without breaking a quorum") {
  lose(3, wire::MemberState::dead);
  const auto reply = status();
  CHECK(says(reply, "node 'n3'"));
  CHECK(says(reply, "is down"));
  CHECK(reply.partitions_degraded == ring->partitions_of({3}).size());
  CHECK(reply.partitions_below_quorum == 0);
}

TEST_CASE_FIXTURE(Cluster, "a dead node whose name was reused is to be removed by its id") {
  lose(3, wire::MemberState::dead);
  gossip[3].name = "n3";
  CHECK(status().problems.front().advice.contains("remove " + to_string(NodeId{3})));
}

TEST_CASE_FIXTURE(Cluster, "a stopped node whose address a new node has taken is to be removed") {
  lose(3, wire::MemberState::left);
  gossip[2].peer = gossip[3].peer = parse_address("10.0.0.3:4702").value();
  CHECK(status().problems.front().advice.contains("remove n3"));
}

TEST_CASE_FIXTURE(Cluster, "two dead nodes break the quorum of the partitions that they share") {
  lose(3, wire::MemberState::dead);
  lose(4, wire::MemberState::left);
  std::uint32_t shared = 0;
  for (PartitionId partition : ring->partitions_of({3})) shared += ring->owns({4}, partition) ? 1 : 0;
  const auto reply = status();
  CHECK(reply.partitions_below_quorum == shared);
  CHECK(says(reply, "fewer than a majority"));
  CHECK(says(reply, "was stopped"));
}

TEST_CASE_FIXTURE(Cluster, "a recovering replica is named, and counts toward no quorum") {
  lose(3, wire::MemberState::dead);
  StatusSource source{&*ring, list_members(gossip, &*ring, {1}), peers, {}};
  for (PartitionId partition : ring->partitions_of({3}))
    if (ring->owns({4}, partition)) source.impairments.recovering[{4}].insert(partition);
  const auto reply = make_status(source);
  CHECK(reply.partitions_below_quorum == source.impairments.recovering.at({4}).size());
  CHECK(says(reply, "partitions of node 'n4'"));
}

TEST_CASE_FIXTURE(Cluster, "a node that is alive without a connection is a network to look at") {
  peers.gone.insert({2});
  CHECK(says(status(), "alive a moment ago, but this node has no connection"));
}

TEST_CASE_FIXTURE(Cluster,
                  "a connection that breaks again and again is told while it is there, and else only as gone") {
  const auto status_with_breaks = [&] {
    return make_status({&*ring, list_members(gossip, &*ring, {1}), peers, {}, false, {{NodeId{2}, 3}}});
  };
  CHECK(says(status_with_breaks(), "broke 3 times"));
  CHECK(status_with_breaks().problems.size() == 1);
  peers.gone.insert({2});
  CHECK_FALSE(says(status_with_breaks(), "broke 3 times"));
}

TEST_CASE_FIXTURE(Cluster, "a member that nobody has heard of is shown and named") {
  gossip.pop_back();
  peers.gone.insert({5});
  const auto reply = status();
  CHECK(reply.members.size() == 5);
  CHECK(reply.members.back().update.state == wire::MemberState::dead);
  CHECK(says(reply, "has not been heard of"));
}

TEST_CASE_FIXTURE(Cluster, "a node that does not serve says why") {
  const auto reply = status("it has just started");
  CHECK_FALSE(reply.ready);
  CHECK(reply.problems.front().advice == "it has just started");
}

TEST_CASE_FIXTURE(Cluster, "where a majority is away the network is named first, and what to do to the ring last") {
  for (const std::uint64_t id : {3, 4, 5}) lose(id, wire::MemberState::dead);
  gossip[3].client = *parse_address("10.0.0.4:4701");
  const auto reply = status();
  CHECK(reply.problems.front().what.find("2 of 5 members") != std::string::npos);
  CHECK(reply.problems.front().what.find("the network to them is cut") != std::string::npos);
  const std::string& advice = reply.problems.front().advice;
  CHECK(advice.find("kvcli --node 10.0.0.4:4701 status") < advice.find("remove --force"));
  CHECK(advice.find("remove --force") != std::string::npos);
}

TEST_CASE_FIXTURE(Cluster, "members that are only suspected do not count as reached") {
  for (const std::uint64_t id : {3, 4, 5}) peers.doubted.insert({id});
  CHECK(says(status(), "this node reaches 2 of 5 members"));
}

TEST_CASE_FIXTURE(Cluster, "where the others said goodbye nothing is wrong with the network") {
  for (const std::uint64_t id : {3, 4, 5}) lose(id, wire::MemberState::left);
  CHECK(says(status(), "the others were stopped"));
  CHECK_FALSE(says(status(), "network"));
}

TEST_CASE_FIXTURE(Cluster,
                  "a cluster that has shrunk below its replicas says so; one that was founded small is meant so") {
  const std::vector<ring::Member> one{{NodeId{1}, "", 1}};
  gossip.resize(1);
  ring = *ring::Ring::make({9}, {1}, 3, one, *ring::plan(one, 16, 3));
  CHECK(status().problems.empty());
  ring = *ring::Ring::make({9}, {7}, 3, one, *ring::plan(one, 16, 3));
  CHECK(says(status(), "each key is on 1 instead of 3 nodes"));
}

TEST_CASE_FIXTURE(Cluster, "the status names an overloaded node, a stalled transfer and a member that lags") {
  auto members = list_members(gossip, &*ring, {1});
  members[0].usage = wire::Usage{.backlogs = {{{3}, 40, 12'000}}};
  members[1].usage = wire::Usage{.overload = "its disk", .backlogs = {{{3}, 2, 0}}, .transfer_stalled_ms = 40'000};
  const port::StatusReply status = make_status({&*ring, members, peers, {}});
  REQUIRE(status.problems.size() == 2);
  CHECK(status.problems[0].what.starts_with("node 'n2'"));
  CHECK(status.problems[0].what.ends_with("overloaded: its disk is the limit"));
  CHECK(status.problems[1].what.contains("no progress for 40 s"));
  REQUIRE(status.warnings.size() == 1);
  CHECK(status.warnings[0].starts_with("node 'n3'"));
  CHECK(status.warnings[0].ends_with("12 s: the hints that wait for it number 42"));
}
