#include "sites/source/site_read.hpp"

#include <doctest/doctest.h>

#include "members.hpp"
#include "sites/source/site_server.hpp"

namespace starling::sites::testing {
namespace {

/// Reads through node 4, which is no replica. Each replica holds the dot with its own number.
struct ReadingSite : Members {
  ReadingSite() {
    serve<wire::ReplicaRead>([this](NodeId node, const wire::ReplicaRead& request) {
      wire::PartitionPage page{.replica = {node}, .rows = rows};
      if (request.partitions.at(0).resync) page.resync_held.emplace();
      if (recovering.contains(node)) page.error = Error{ErrorCode::not_ready, "recovering"};
      wire::ReplicaReadReply answer{.write_stamp = nodes.at(node).writes.stamp()};
      if (walks || page.resync_held) answer.held.push_back({page.partition, dots_of({node.value})});
      if (has_news) answer.found.pages.push_back(page);
      return answer;
    });
    serve<wire::ReplicaHeld>([](NodeId node, const auto&) { return wire::ReplicaHeldReply{dots_of({node.value})}; });
  }

  void begin(const wire::PartitionRead& partition) {
    reply.reset();
    at({4}, [&](Member& member) {
      read_for_site(member.runner, member.writes, {5}, {{partition}, 1000, 5s},
                    [this](auto result) { reply = result.value(); });
    });
  }
  wire::PartitionPage read(const wire::PartitionRead& partition) {
    begin(partition);
    return reply.value().pages.at(0);
  }

  bool has_news = true;
  bool walks{};
  std::vector<wire::Row> rows;
  std::set<NodeId> recovering;
  std::optional<wire::SiteReadReply> reply;
};

}  // namespace

TEST_CASE_FIXTURE(ReadingSite, "any complete replica begins a pass, and only that one continues it") {
  CHECK(read({}).replica.node == NodeId{1});
  CHECK(read({.skip = 2}).replica.node == NodeId{3});
  recovering = {NodeId{1}};
  CHECK(read({}).replica.node == NodeId{2});
  CHECK(read({.after = "k", .replica = {NodeId{1}}}).error);
  CHECK(read({.after = "k", .replica = {NodeId{3}}}).replica.node == NodeId{3});
}

TEST_CASE_FIXTURE(ReadingSite, "a resync lists the dots that a majority holds") {
  down = {NodeId{2}};
  CHECK(read({.resync = true}).resync_held == dots_of({1, 3}));
  down.insert({3});
  CHECK(read({.resync = true}).error);
}

TEST_CASE_FIXTURE(ReadingSite, "a walk withholds the new dots that only another replica holds") {
  CHECK(read({}).withheld.empty());
  walks = true;
  CHECK(read({}).withheld == dots_of({2, 3}));
  CHECK_FALSE(read({}).resync_held);
  CHECK(read({.since = dots_of({2})}).withheld == dots_of({3}));

  down = {NodeId{2}, NodeId{3}};
  CHECK(read({}).error);
  rows = {{"key", "object"}};
  CHECK(read({}).unconfirmed);
  CHECK(read({.resync = true}).error);
}

TEST_CASE_FIXTURE(ReadingSite, "a read without news waits for a write at the replica, or for its time") {
  has_news = false;
  begin({});
  pass(4s);
  CHECK_FALSE(reply);
  SUBCASE("a write") {
    has_news = true;
    at({1}, [](Member& member) {
      REQUIRE(member.writes.count());
      member.writes.wake();
    });
    pass(50ms);
    CHECK(reply.value().pages.size() == 1);
  }
  SUBCASE("none") {
    pass(1100ms);
    CHECK(reply.value().pages.empty());
  }
}

TEST_CASE("a page leaves out exactly the actors that its read has named with the same dots") {
  causal::Seen since;
  for (std::uint64_t actor = 1; actor <= 70; ++actor) since.join(dots_of({1, 3}, {actor}));
  causal::Seen seen = since.without(dots_of({1, 3}, {2})).without(dots_of({3}, {4}));
  seen.add({ActorId{5}, 4});
  wire::PartitionPage page{.seen = seen};
  omit_known_actors(page, since);
  CHECK(page.seen.actors().size() == 2 + 70 - 64);
  restore_known_actors(page, since);
  CHECK(page.seen == seen);
}

TEST_CASE("a source serves only its consumers, each for its own user") {
  ring::RingParts parts = Members().ring.parts();
  parts.policy.upgrade = ring::newest_release.upgrade;
  parts.policy.sites.consumers = {{.name = "east", .cluster = {5}, .user = "link"},
                                  {.name = "west", .cluster = {6}, .suspended = true, .paused = true}};
  const ring::Ring source = ring::Ring::make(parts).value();
  const auto call = [&](wire::SiteHeader header, const char* user, wire::SiteMessage message = wire::SiteRead{}) {
    return identify_caller(source, {header, std::move(message)}, ring::Requester{user});
  };
  CHECK(call({{5}, {9}}, "link").value().consumer == "east");
  CHECK_FALSE(call({{5}, {9}}, "other"));
  CHECK_FALSE(call({{5}, {8}}, "link"));
  CHECK_FALSE(call({{6}, {9}}, "link"));
  CHECK_FALSE(call({{7}, {9}}, "link"));
  CHECK_FALSE(call({{9}, {}}, "link", wire::SiteHello{}));
  CHECK(call({{7}, {}}, "link", wire::SiteHello{}).value().consumer.empty());
  CHECK(call({{5}, {9}}, "other", wire::SiteHomes{}).value().consumer.empty());
}

}  // namespace starling::sites::testing
