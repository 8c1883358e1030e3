#include <doctest/doctest.h>

#include <algorithm>

#include "support/lone_member.hpp"

namespace starling::membership {
namespace {

using wire::MemberState;

/// A cluster of three, whose last member has stopped.
struct OneStopped : test::LoneMember {
  OneStopped() : LoneMember(2) {
    room.on_ring(Epoch{1}, {us(), stays, gone}, out);
    say(gone, wire::Gossip{}, {statement(gone, MemberState::left)});
  }
  std::ptrdiff_t contacts_within(Duration time) {
    forget();
    run_answered_for(time);
    return std::ranges::count(sent, address_of(gone), &Sent::to);
  }
  void hear_of(NodeId node, MemberState state, Epoch epoch) {
    say_by_stream(stays, wire::PushPull{.reply_wanted = false, .epoch = epoch, .members = {statement(node, state)}});
  }

  const NodeId stays = peer(0);
  const NodeId gone = peer(1);
};

}  // namespace

TEST_CASE_FIXTURE(OneStopped, "a member of the ring is contacted and remembered however long it is away") {
  run_for(2 * FormerMembers::retention);
  room.on_disconnected(gone, now, out);
  run_for(1s);
  CHECK(forgotten.empty());
  CHECK(room.known(gone));
  CHECK(std::ranges::count(sent, address_of(gone), &Sent::to) > 1000);
}

TEST_CASE_FIXTURE(OneStopped, "a former member is left alone at once, and erased after an hour") {
  room.on_ring(Epoch{2}, {us(), stays}, out);
  room.on_disconnected(gone, now, out);
  run_answered_for(1ms);
  CHECK(contacts_within(FormerMembers::retention - 1min) == 0);
  CHECK(forgotten == std::vector{gone});
  CHECK(room.known(gone));
  const std::uint64_t version = room.book_version();
  run_answered_for(2min);
  CHECK_FALSE(room.known(gone));
  CHECK(room.book_version() > version);

  SUBCASE("the rumours of a peer that never forgets do not bring it back") {
    hear_of(gone, MemberState::left, Epoch{2});
    CHECK_FALSE(room.known(gone));
  }
  SUBCASE("but a peer with a newer ring is believed") {
    hear_of(gone, MemberState::dead, Epoch{3});
    CHECK(room.known(gone));
  }
}

TEST_CASE_FIXTURE(OneStopped, "the address of a former member is given again when it returns or rejoins") {
  room.on_ring(Epoch{2}, {us(), stays}, out);
  introductions.clear();
  auto rebooted = statement(gone);
  rebooted.generation = Generation{2};
  SUBCASE("returns") { say(stays, wire::Gossip{}, {rebooted}); }
  SUBCASE("rejoins") { room.on_ring(Epoch{3}, {us(), stays, gone}, out); }
  run_answered_for(2s);
  CHECK(std::ranges::count(introductions, gone, &port::Introduce::node) == 1);
}

TEST_CASE_FIXTURE(OneStopped, "a member that was removed by force is still tried once a minute") {
  room.on_ring(Epoch{1ULL << 32}, {us(), stays}, out);
  CHECK(contacts_within(10s) > 1);
  run_answered_for(FormerMembers::retention);
  REQUIRE_FALSE(room.known(gone));
  const auto contacts = contacts_within(10min);
  CHECK(contacts >= 9);
  CHECK(contacts <= 10);
}

TEST_CASE_FIXTURE(OneStopped, "a table that is full of former members takes new nodes") {
  for (std::uint64_t i = 0; i < members_max + 100; ++i)
    for (const MemberState state : {MemberState::alive, MemberState::left}) hear_of(NodeId{100 + i}, state, Epoch{1});
  CHECK(room.members().size() == members_max + 1);
  hear_of(NodeId{50}, MemberState::alive, Epoch{1});
  CHECK(room.reachable(NodeId{50}));
  CHECK(room.known(gone));
}

TEST_CASE_FIXTURE(OneStopped, "a table that is full of live nodes takes members of the ring") {
  for (std::uint64_t i = 0; i < members_max; ++i) hear_of(NodeId{100 + i}, MemberState::alive, Epoch{1});
  room.on_ring(Epoch{2}, {us(), stays, gone, NodeId{50}}, out);
  for (const NodeId node : {NodeId{50}, NodeId{51}}) hear_of(node, MemberState::alive, Epoch{2});
  CHECK(room.known(NodeId{50}));
  CHECK_FALSE(room.known(NodeId{51}));
}

TEST_CASE("a start drops the former members of the saved list, and the founders that have gone") {
  using test::LoneMember;
  Membership membership(Profile::lan(), LoneMember::statement(NodeId{1}), Random(1));
  port::Outbox out;
  membership.on_ring(Epoch{9}, {NodeId{1}, NodeId{2}}, out);
  membership.start(LoneMember::cluster,
                   {LoneMember::statement(NodeId{2}, MemberState::dead),
                    LoneMember::statement(NodeId{3}, MemberState::dead),
                    {.node = NodeId{4}, .peer = LoneMember::address_of(NodeId{4})}},
                   Instant{}, out);
  CHECK(membership.members().size() == 2);
}

}  // namespace starling::membership
