#include "health/observe/reaches.hpp"

#include <doctest/doctest.h>

#include <set>

#include "ring/plan.hpp"

using namespace starling;
using namespace starling::health;

namespace {

const NodeId us{1};

struct Members : port::Peers {
  Members() {
    std::vector<ring::Member> members;
    for (std::uint64_t id = 1; id <= 3; ++id) members.push_back({NodeId{id}, "", 1});
    ring = *ring::Ring::make({9}, {1}, 3, members, *ring::plan(members, 4, 3));
  }
  bool reachable(NodeId node) const override { return !gone.contains(node); }
  port::View view() const { return {.ring = *ring, .peers = *this, .now = now}; }
  std::vector<port::SendMessage> sent(port::Outbox& out) const {
    std::vector<port::SendMessage> messages;
    for (const auto& effect : out.effects()) messages.push_back(std::get<port::SendMessage>(effect));
    return messages;
  }

  std::optional<ring::Ring> ring;
  std::set<NodeId> gone;
  Instant now{100s};
  std::set<PartitionId> recovering;
  port::Tickets tickets{port::Room::node};
  Reaches reaches{us, recovering, tickets};
};

}  // namespace

TEST_CASE_FIXTURE(Members, "the members that can be reached are asked whom they reach, once a second at most") {
  gone = {NodeId{3}};
  port::Outbox out;
  reaches.ask(view(), out);
  reaches.ask(view(), out);
  const auto messages = sent(out);
  REQUIRE(messages.size() == 1);
  CHECK(messages[0].to == NodeId{2});
  CHECK(std::get<wire::Reach>(messages[0].message) ==
        wire::Reach{.missed = {NodeId{3}}, .reply_wanted = true, .epoch = {1}});
}

TEST_CASE_FIXTURE(Members, "what a member tells is answered, and known for a few seconds") {
  port::Outbox out;
  reaches.on_message(NodeId{2}, {.missed = {NodeId{3}}, .reply_wanted = true}, view(), out);
  REQUIRE(sent(out).size() == 1);
  CHECK(std::get<wire::Reach>(sent(out)[0].message) == wire::Reach{.epoch = {1}});
  REQUIRE(reaches.told(view()).size() == 1);
  CHECK(reaches.told(view())[0].missed == std::vector<NodeId>{NodeId{3}});
  now = now + 6s;
  CHECK(reaches.told(view()).empty());
}

TEST_CASE_FIXTURE(Members, "a stranger has no say") {
  port::Outbox out;
  reaches.on_message(NodeId{7}, {.missed = {NodeId{3}}, .reply_wanted = true}, view(), out);
  CHECK(out.effects().empty());
  CHECK(reaches.told(view()).empty());
}

TEST_CASE_FIXTURE(Members, "a recovering node reports unasked, and once more when it is done") {
  const auto reports_after = [&](Duration time) {
    port::Outbox out;
    now = now + time;
    reaches.after_step(view(), out);
    return sent(out).size();
  };
  recovering.insert({1});
  CHECK(reports_after(0s) == 2);
  CHECK(reports_after(10ms) == 0);
  CHECK(reports_after(1s) == 2);
  recovering.clear();
  CHECK(reports_after(10ms) == 2);
  CHECK(reports_after(1s) == 0);
}

TEST_CASE_FIXTURE(Members, "a survey counts only its own answers") {
  port::Outbox out;
  bool ended = false;
  reaches.survey(view(), out, [&](const port::View&, port::Outbox&) { ended = true; });
  const auto number = std::get<wire::Reach>(std::get<port::SendMessage>(out.effects().front()).message).survey;
  reaches.on_message({2}, {.survey = number}, view(), out);
  reaches.on_message({3}, {}, view(), out);
  reaches.after_step(view(), out);
  CHECK_FALSE(ended);
  now = now + 1s;
  reaches.after_step(view(), out);
  CHECK(ended);
  CHECK(reaches.impairments(view()).members() == std::set<NodeId>{{3}});
}

TEST_CASE_FIXTURE(Members, "a member that returns counts only once it has reported") {
  port::Outbox out;
  reaches.on_peer_lost({2});
  CHECK(reaches.impairments(view()).limited.contains({2}));
  reaches.on_message({2}, {}, view(), out);
  CHECK(reaches.impairments(view()).members().empty());
}
