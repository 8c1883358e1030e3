#include "health/judge/quorum_watch.hpp"

#include <doctest/doctest.h>

#include <set>

#include "ring/plan.hpp"

using namespace starling;
using namespace starling::health;

namespace {

struct SomePeers final : port::Peers {
  bool reachable(NodeId node) const override { return !gone.contains(node); }
  std::set<NodeId> gone;
};

struct WatchedCluster {
  explicit WatchedCluster(std::uint64_t size) {
    std::vector<ring::Member> members;
    for (std::uint64_t id = 1; id <= size; ++id) members.push_back({NodeId{id}, "", 1});
    ring = *ring::Ring::make({9}, {1}, 3, members, *ring::plan(members, 16, 3));
  }

  /// Polls `times` times and returns the notices.
  std::vector<port::Notice> poll(int times = 1) {
    port::Outbox out;
    for (int i = 0; i < times; ++i)
      watch.poll(
          *ring, {unreachable_members(*ring, peers)}, [](NodeId node) { return "n" + std::to_string(node.value); },
          out);
    std::vector<port::Notice> notices;
    for (const auto& effect : out.effects()) notices.push_back(std::get<port::Notice>(effect));
    return notices;
  }

  std::optional<ring::Ring> ring;
  SomePeers peers;
  QuorumWatch watch;
};

bool says(const port::Notice& notice, const std::string& words) {
  return notice.detail.find(words) != std::string::npos;
}

}  // namespace

TEST_CASE(
    "with two of three nodes gone the log says once what fails, who is missing and what to do, and once the end") {
  WatchedCluster cluster(3);
  CHECK(cluster.poll(5).empty());
  cluster.peers.gone = {{2}};
  CHECK(cluster.poll(5).empty());

  cluster.peers.gone = {{2}, {3}};
  const auto begun = cluster.poll(5);
  REQUIRE(begun.size() == 1);
  CHECK(begun[0].kind == port::NoticeKind::quorum_lost);
  CHECK(begun[0].severity == port::Severity::warning);
  CHECK(says(begun[0], "16 of 16 partitions"));
  CHECK(says(begun[0], "n2 and n3"));
  CHECK(says(begun[0], "Start these nodes again"));

  cluster.peers.gone = {{2}};
  const auto ended = cluster.poll(5);
  REQUIRE(ended.size() == 1);
  CHECK(ended[0].kind == port::NoticeKind::quorum_restored);
}

TEST_CASE("a connection that is made anew is no lost quorum") {
  WatchedCluster cluster(3);
  cluster.peers.gone = {{2}, {3}};
  CHECK(cluster.poll(1).empty());
  cluster.peers.gone = {};
  CHECK(cluster.poll(5).empty());
}

TEST_CASE("it is told again when more partitions are lost, and not when fewer are") {
  WatchedCluster cluster(5);
  cluster.peers.gone = {{2}, {3}};
  const auto some = count_quorums(*cluster.ring, {cluster.peers.gone}).lost;
  REQUIRE(some.partitions > 0);
  REQUIRE(some.partitions < 16);
  CHECK(some.missing == std::set<NodeId>{{2}, {3}});
  CHECK(cluster.poll(3).size() == 1);
  cluster.peers.gone.insert({4});
  const auto more = cluster.poll(3);
  REQUIRE(more.size() == 1);
  CHECK(says(more[0], "n2, n3 and n4"));
  cluster.peers.gone.erase({4});
  CHECK(cluster.poll(3).empty());
}
