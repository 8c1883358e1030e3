#include "node/reaches.hpp"

#include <doctest/doctest.h>

#include <set>

#include "ring/plan.hpp"

using namespace starling;
using namespace starling::node;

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
  Reaches reaches{recovering};
};

}  // namespace

TEST_CASE_FIXTURE(Members, "the members that can be reached are asked whom they reach, once a second at most") {
  gone = {NodeId{3}};
  port::Outbox out;
  reaches.ask(view(), us, out);
  reaches.ask(view(), us, out);
  const auto messages = sent(out);
  REQUIRE(messages.size() == 1);
  CHECK(messages[0].to == NodeId{2});
  CHECK(std::get<wire::Reach>(messages[0].message) == wire::Reach{.missed = {NodeId{3}}, .reply_wanted = true});
}

TEST_CASE_FIXTURE(Members, "what a member tells is answered, and known for a few seconds") {
  port::Outbox out;
  reaches.on_message(NodeId{2}, {.missed = {NodeId{3}}, .reply_wanted = true}, view(), us, out);
  REQUIRE(sent(out).size() == 1);
  CHECK(std::get<wire::Reach>(sent(out)[0].message) == wire::Reach{});
  REQUIRE(reaches.told(view()).size() == 1);
  CHECK(reaches.told(view())[0].missed == std::vector<NodeId>{NodeId{3}});
  now = now + 6s;
  CHECK(reaches.told(view()).empty());
}

TEST_CASE_FIXTURE(Members, "a stranger has no say") {
  port::Outbox out;
  reaches.on_message(NodeId{7}, {.missed = {NodeId{3}}, .reply_wanted = true}, view(), us, out);
  CHECK(out.effects().empty());
  CHECK(reaches.told(view()).empty());
}
