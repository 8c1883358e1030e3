#include "membership/membership.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <limits>
#include <set>

#include "support/lone_member.hpp"
#include "wire/codec.hpp"

using namespace starling;
using membership::Membership;
using membership::Profile;
using port::NoticeKind;
using test::LoneMember;
using wire::MemberState;

TEST_CASE("a node without a cluster neither speaks nor answers") {
  Membership room(Profile::lan(), LoneMember::statement(NodeId{1}), Random(1));
  port::Outbox out;
  const wire::Datagram ping{
      .cluster = ClusterId{77}, .from = NodeId{2}, .epoch = Epoch{1}, .body = wire::Ping{1, {}}, .updates = {}};
  room.on_datagram(LoneMember::address_of(NodeId{2}), wire::encode(ping), Instant{}, out);
  room.on_seeds({LoneMember::address_of(NodeId{2})}, Instant{}, out);
  room.on_message(NodeId{2}, wire::StreamPing{1}, Instant{}, out);
  room.on_message(NodeId{2}, wire::PushPull{.reply_wanted = true, .epoch = {}, .members = {}}, Instant{}, out);
  room.leave(Instant{}, out);
  CHECK(out.effects().empty());
  CHECK(room.reachable(NodeId{1}));
  CHECK_FALSE(room.reachable(NodeId{2}));
}

TEST_CASE("a node that starts speaks to each of its seeds at once: of three that start together the last finds both") {
  Membership room(Profile::lan(), LoneMember::statement(NodeId{1}), Random(1));
  port::Outbox out;
  const std::set<Address> seeds{LoneMember::address_of(NodeId{2}), LoneMember::address_of(NodeId{3})};
  room.on_seeds({seeds.begin(), seeds.end()}, Instant{}, out);
  room.start(ClusterId{77}, {}, Instant{}, out);
  std::set<Address> spoken_to;
  for (const auto& effect : out.effects())
    if (const auto* datagram = std::get_if<port::SendDatagram>(&effect)) spoken_to.insert(datagram->to);
  CHECK(spoken_to == seeds);
}

TEST_CASE("and to an unknown node that has connected before") {
  Membership room(Profile::lan(), LoneMember::statement(NodeId{1}), Random(1));
  port::Outbox out;
  room.on_connected(NodeId{2}, LoneMember::address_of(NodeId{2}), out);
  room.start(ClusterId{77}, {}, Instant{}, out);
  CHECK(std::get<port::SendDatagram>(out.effects().front()).to == LoneMember::address_of(NodeId{2}));
}

TEST_CASE("alone in the cluster, nothing is sent and little is done") {
  LoneMember member(0);
  member.run_for(1h);
  CHECK(member.sent.empty());
  CHECK(member.messages.empty());
  CHECK(member.room.health() == 0);
}

TEST_CASE("whoever is new is introduced, joined and asked for all it knows") {
  LoneMember member(0);
  const auto stranger = LoneMember::statement(NodeId{40});
  member.say(NodeId{40}, wire::Ping{1, {}}, {stranger});
  CHECK(member.count(NoticeKind::member_joined) == 1);
  REQUIRE(member.introductions.size() == 1);
  CHECK(member.introductions.front().node == NodeId{40});
  CHECK(member.introductions.front().address == stranger.peer);
  REQUIRE(member.messages_with<wire::PushPull>().size() == 1);
  CHECK(member.messages_with<wire::PushPull>().front().second.reply_wanted);
  CHECK(member.room.reachable(NodeId{40}));
}

TEST_CASE("whoever introduces itself tells each that it knows of about itself, and is told nothing for it") {
  const LoneMember newcomer(3);
  port::Outbox out;
  newcomer.room.introduce_ourselves(out);
  REQUIRE(out.effects().size() == 3);
  for (const auto& effect : out.effects()) {
    const auto introduction = std::get<wire::PushPull>(std::get<port::SendMessage>(effect).message);
    CHECK_FALSE(introduction.reply_wanted);
    CHECK(introduction.members == std::vector{newcomer.room.self()});
  }

  LoneMember member(0);
  const auto stranger = LoneMember::statement(NodeId{40});
  member.say_by_stream(NodeId{40}, wire::PushPull{.reply_wanted = false, .epoch = Epoch{1}, .members = {stranger}});
  CHECK(member.room.reachable(NodeId{40}));
  CHECK(member.messages_with<wire::PushPull>().empty());
}

TEST_CASE("one that speaks as a member and is not known is asked who it is, once in a while") {
  LoneMember member(2);
  member.forget();
  const NodeId forgotten{40};
  for (int i = 0; i < 10; ++i) member.say(forgotten, wire::Ping{1, {}});
  REQUIRE(member.messages_to_addresses.size() == 1);
  const auto& [address, question] = member.messages_to_addresses.front();
  CHECK(address == LoneMember::address_of(forgotten));
  CHECK(std::get<wire::PushPull>(question).reply_wanted);

  member.say_by_stream(forgotten, wire::PushPull{.members = {LoneMember::statement(forgotten)}});
  CHECK(member.room.reachable(forgotten));
  member.run_answered_for(10s);
  member.forget();
  member.say(forgotten, wire::Ping{2, {}});
  CHECK(member.messages_to_addresses.empty());
}

TEST_CASE("a member of the ring is asked again after a second, because the question can be lost with its connection") {
  LoneMember member(2);
  const NodeId forgotten{40};
  member.room.on_ring(Epoch{1}, {LoneMember::us(), LoneMember::peer(0), LoneMember::peer(1), forgotten}, member.out);
  member.say(forgotten, wire::Ping{1, {}});
  member.run_answered_for(1s);
  member.forget();
  for (int i = 0; i < 10; ++i) member.say(forgotten, wire::Ping{2, {}});
  CHECK(member.messages_to_addresses.size() == 1);
}

TEST_CASE("a member restarted at another address is the same member, introduced again") {
  LoneMember member(2);
  member.forget();
  auto moved = LoneMember::statement(LoneMember::peer(0));
  moved.generation = Generation{2};
  moved.nonce = 5;
  moved.name = "renamed";
  moved.peer.port = 9;
  member.say(LoneMember::peer(0), wire::Gossip{}, {moved}, moved.peer);
  CHECK(member.count(NoticeKind::member_moved) == 1);
  CHECK(member.count(NoticeKind::member_joined) == 0);
  REQUIRE(member.introductions.size() == 1);
  CHECK(member.introductions.front().address == moved.peer);
  CHECK(member.room.members().size() == 3);
  CHECK(member.view_of(LoneMember::peer(0)).name == "renamed");
}

TEST_CASE("a member that is not known to be alive may be back as an older release, and can read what it is sent") {
  for (const MemberState state : {MemberState::left, MemberState::dead, MemberState::suspect}) {
    CAPTURE(state);
    LoneMember member(2);
    const NodeId missed = LoneMember::peer(0), present = LoneMember::peer(1);
    member.room.on_ring(Epoch{1}, {LoneMember::us(), missed, present}, member.out);
    member.say(present, wire::Gossip{}, {LoneMember::statement(missed, state)});
    REQUIRE(member.view_of(missed).state != MemberState::alive);
    member.forget();

    member.say(missed, wire::Ping{1, {}});
    member.run_answered_for(3s);
    std::set<NodeId> readers;
    for (const auto& sent : member.sent) {
      readers.insert(LoneMember::node_at(sent.to));
      CHECK(sent.oldest_release_reads == (LoneMember::node_at(sent.to) == missed));
    }
    CHECK(readers == std::set{missed, present});
  }
}

TEST_CASE("known members are introduced at the start, and are no news to anybody") {
  LoneMember member(3);
  CHECK(member.introductions.size() == 3);
  member.run_for(400ms);
  for (const auto& sent : member.sent)
    for (const auto& update : sent.datagram.updates) CHECK(update.node == LoneMember::us());
}

TEST_CASE("accused, we answer at once and doubt ourselves") {
  LoneMember member(3);
  member.forget();
  member.say(LoneMember::peer(0), wire::Ping{1, {}}, {member.about_us(MemberState::suspect)});
  CHECK(member.room.self().incarnation == 1);
  CHECK(member.room.health() == 1);
  CHECK(member.count(NoticeKind::refuted_suspicion) == 1);
  const auto acks = member.sent_with<wire::Ack>();
  REQUIRE(acks.size() == 1);
  REQUIRE_FALSE(acks.front().datagram.updates.empty());
  CHECK(acks.front().datagram.updates.front().node == LoneMember::us());
  CHECK(acks.front().datagram.updates.front().incarnation == 1);
}

TEST_CASE("our identity in another process stops us, once, with words that say what to do") {
  LoneMember member(3);
  auto copy = member.about_us(MemberState::alive);
  copy.nonce += 1;
  copy.peer.port += 1;
  member.say(LoneMember::peer(0), wire::Gossip{}, {copy});
  REQUIRE(member.halts.empty());  // it may be a boot that our directory has forgotten
  ++copy.generation.value;
  member.say(LoneMember::us(), wire::Ping{1, {}}, {copy}, LoneMember::address_of(NodeId{60}));
  member.say(LoneMember::peer(0), wire::Gossip{}, {copy});
  CHECK(member.count(NoticeKind::identity_copied) == 1);
  REQUIRE(member.halts.size() == 1);
  CHECK(member.halts.front().failed);
  CHECK(member.halts.front().why.find("was copied") != std::string::npos);
  CHECK(member.sent_with<wire::Ack>().empty());
}

TEST_CASE("another cluster's question is answered in words no longer than it, and logged once in a while") {
  LoneMember member(3);
  member.forget();
  const Address stranger{.ip = {}, .port = 9};
  const wire::Datagram ping{
      .cluster = ClusterId{5}, .from = NodeId{2}, .epoch = {}, .body = wire::Ping{1, {}}, .updates = {}};
  wire::Datagram large = ping;
  large.cluster = ClusterId{~std::uint64_t{0}};
  large.updates = {LoneMember::statement(NodeId{2})};
  const Bytes bytes = wire::encode(large);
  for (int i = 0; i < 50; ++i) member.say_bytes(stranger, bytes);
  CHECK(member.sent_with<wire::WrongCluster>().size() == 50);
  for (const auto& sent : member.sent) CHECK(sent.bytes <= bytes.size());
  CHECK(member.count(NoticeKind::wrong_cluster_seen) == 50);
  const auto loud = std::count_if(member.notices.begin(), member.notices.end(),
                                  [](const auto& n) { return n.severity == port::Severity::warning; });
  CHECK(loud == 1);
  CHECK(member.room.find(NodeId{2}) == nullptr);

  wire::Datagram answer = large;
  answer.body = wire::WrongCluster{};
  member.forget();
  member.say_bytes(stranger, wire::encode(answer));
  CHECK(member.sent.empty());
  CHECK(member.count(NoticeKind::wrong_cluster_seen) == 1);
}

TEST_CASE("bytes that are no datagram are counted and change nothing") {
  LoneMember member(1);
  const auto before = member.room.members().size();
  member.forget();
  for (const char* junk : {"", "\xc1", "\xdd\xff\xff\xff\xff", "hello", "\x95"}) member.say_bytes({}, junk);
  CHECK(member.count(NoticeKind::datagram_malformed) == 5);
  CHECK(member.room.members().size() == before);
  CHECK(member.sent.empty());
}

TEST_CASE("the highest epoch heard is told with whoever spoke of it last") {
  LoneMember member(3);
  CHECK_FALSE(member.room.newer_epoch());
  member.say(LoneMember::peer(0), wire::Gossip{}, {}, {}, Epoch{4});
  member.say(LoneMember::peer(1), wire::Gossip{}, {}, {}, Epoch{3});
  REQUIRE(member.room.newer_epoch());
  CHECK(member.room.newer_epoch()->epoch == Epoch{4});
  CHECK(member.room.newer_epoch()->from == LoneMember::peer(0));
  member.say_by_stream(LoneMember::peer(2), wire::PushPull{.reply_wanted = false, .epoch = Epoch{4}, .members = {}});
  CHECK(member.room.newer_epoch()->from == LoneMember::peer(2));
  member.room.on_ring(Epoch{4}, {}, member.out);
  CHECK_FALSE(member.room.newer_epoch());
  member.forget();
  member.say(LoneMember::peer(0), wire::Ping{1, {}});
  CHECK(member.sent_with<wire::Ack>().front().datagram.epoch == Epoch{4});
}

TEST_CASE("a broken connection makes a live member unreachable until it is back, and we knock") {
  LoneMember member(2);
  member.forget();
  const NodeId peer = LoneMember::peer(0);
  CHECK(member.room.reachable(peer));
  member.room.on_disconnected(peer, member.now, member.out);
  CHECK_FALSE(member.room.reachable(peer));
  // Its datagrams are answered, so no probe tries the stream.
  member.run_answered_for(1100ms);
  const auto knocks = member.messages_with<wire::StreamPing>();
  CHECK(std::any_of(knocks.begin(), knocks.end(), [&](const auto& knock) { return knock.first == peer; }));
  member.room.on_connected(peer, LoneMember::address_of(peer), member.out);
  CHECK(member.room.reachable(peer));
  member.room.on_disconnected(peer, member.now, member.out);
  member.say_by_stream(peer, wire::StreamPing{1});
  CHECK(member.room.reachable(peer));
}

TEST_CASE("a later boot of a member is not held to the connection of the earlier") {
  LoneMember member(2);
  member.room.on_disconnected(LoneMember::peer(0), member.now, member.out);
  auto rebooted = LoneMember::statement(LoneMember::peer(0));
  rebooted.generation = Generation{2};
  member.say(LoneMember::peer(1), wire::Gossip{}, {rebooted});
  CHECK(member.room.reachable(LoneMember::peer(0)));
}

TEST_CASE("a member that only others can reach stays out of reach when they tell that it lives") {
  LoneMember member(3);
  const NodeId cut_off = LoneMember::peer(0);
  member.room.on_disconnected(cut_off, member.now, member.out);
  member.run_for(60s);
  REQUIRE(member.view_of(cut_off).state == MemberState::dead);
  member.say(LoneMember::peer(1), wire::Gossip{}, {LoneMember::statement(cut_off, MemberState::alive, 1)});
  REQUIRE(member.view_of(cut_off).state == MemberState::alive);
  CHECK_FALSE(member.room.reachable(cut_off));
  member.room.on_connected(cut_off, LoneMember::address_of(cut_off), member.out);
  CHECK(member.room.reachable(cut_off));
}

TEST_CASE("a dead member that connects is told at once that it is taken for dead") {
  LoneMember member(3);
  const NodeId back = LoneMember::peer(0);
  member.run_for(60s);
  REQUIRE(member.view_of(back).state == MemberState::dead);
  port::Outbox out;
  member.room.on_connected(back, LoneMember::address_of(back), out);
  REQUIRE(out.effects().size() == 1);
  const auto& sent = std::get<port::SendDatagram>(out.effects().front());
  CHECK(sent.to == LoneMember::address_of(back));
  const auto said = wire::decode_datagram(sent.bytes)->updates.front();
  CHECK(said.node == back);
  CHECK(said.state == MemberState::dead);
}

TEST_CASE("leaving is gossiped, and done when it was passed on often enough") {
  LoneMember member(5);
  member.run_for(1s);
  member.room.leave(member.now, member.out);
  CHECK_FALSE(member.room.departed());
  member.forget();
  member.say(LoneMember::peer(0), wire::Ping{1, LoneMember::us()});
  member.run_for(5s);
  CHECK(member.room.departed());
  CHECK(member.sent_with<wire::Ping>().empty());
  std::size_t farewells = 0;
  for (const auto& sent : member.sent)
    for (const auto& update : sent.datagram.updates)
      farewells += update.node == LoneMember::us() && update.state == MemberState::left;
  CHECK(farewells >= 4);
  CHECK(member.sent_with<wire::Ack>().size() == 1);
}

TEST_CASE("alone, leaving is done at once") {
  LoneMember member(0);
  CHECK_FALSE(member.room.departed());
  member.room.leave(member.now, member.out);
  CHECK(member.room.departed());
}

TEST_CASE("a stall of our own drops the verdict it would have brought, and makes us doubt ourselves") {
  for (const auto into_the_probe : {400ms, 900ms}) {
    LoneMember member(3);
    member.run_until_sent<wire::Ping>();
    member.run_for(into_the_probe);
    member.forget();
    member.stall_for(5s);
    CHECK(member.count(NoticeKind::stalled) == 1);
    CHECK(member.count(NoticeKind::member_suspected) == 0);
    CHECK(member.room.health() == 1);
    for (std::size_t i = 0; i < 3; ++i) CHECK(member.room.reachable(LoneMember::peer(i)));
  }
}

TEST_CASE("a busy node gives a probe more time, once") {
  LoneMember member(3);
  member.run_until_sent<wire::Ping>();
  member.run_for(950ms);
  member.stall_for(200ms);
  member.run_for(300ms);
  CHECK(member.count(NoticeKind::member_suspected) == 0);
  member.stall_for(500ms);
  CHECK(member.count(NoticeKind::member_suspected) == 1);
}

TEST_CASE("before it follows another member's suspicion, a node asks the suspect over an open connection") {
  const NodeId suspect = LoneMember::peer(0), accuser = LoneMember::peer(1);
  auto accused = LoneMember::statement(suspect, MemberState::suspect);
  accused.accusers = {accuser};
  for (const bool is_connected : {true, false}) {
    LoneMember member(2);
    if (is_connected) member.room.on_connected(suspect, accused.peer, member.out);
    member.say(accuser, wire::Gossip{}, {accused});
    while (member.room.reachable(suspect)) member.run_answered_for(1s);
    const auto is_question = [&](const auto& sent) {
      return sent.first == suspect && sent.second.reply_wanted && sent.second.members == std::vector{accused};
    };
    CHECK(std::ranges::count_if(member.messages_with<wire::PushPull>(), is_question) == (is_connected ? 1 : 0));
  }
}

TEST_CASE("a stall postpones the deaths that were near") {
  LoneMember member(3);
  auto accused = LoneMember::statement(LoneMember::peer(0), MemberState::suspect);
  accused.accusers = {LoneMember::peer(1), LoneMember::peer(2)};
  member.say(LoneMember::peer(1), wire::Gossip{}, {accused});
  member.run_for(500ms);
  member.stall_for(1min);
  CHECK(member.view_of(LoneMember::peer(0)).state == MemberState::suspect);
  member.run_for(30s);
  CHECK(member.view_of(LoneMember::peer(0)).state == MemberState::dead);
}

TEST_CASE("who introduces itself asks some of those of whom it knows the address alone who they are") {
  LoneMember member(0);
  port::Outbox out;
  std::vector<wire::MemberUpdate> known;
  for (std::size_t i = 0; i < 5; ++i)
    known.push_back({.node = LoneMember::peer(i), .peer = LoneMember::address_of(LoneMember::peer(i))});
  known[0] = LoneMember::statement(LoneMember::peer(0));
  Membership newcomer(Profile::lan(), LoneMember::statement(LoneMember::us()), Random(1));
  newcomer.start(ClusterId{9}, known, {}, out);
  out.clear();
  newcomer.introduce_ourselves(out);
  std::set<NodeId> asked;
  for (const auto& effect : out.effects())
    if (const auto* sent = std::get_if<port::SendMessage>(&effect))
      if (std::get<wire::PushPull>(sent->message).reply_wanted) asked.insert(sent->to);
  CHECK(out.effects().size() == 5);
  CHECK(asked == std::set{LoneMember::peer(1), LoneMember::peer(2), LoneMember::peer(3)});
}

TEST_CASE("a founder of a large cluster connects to three members, and introduces itself to the others by datagram") {
  port::Outbox out;
  std::vector<wire::MemberUpdate> known(100);
  for (std::size_t i = 0; i < known.size(); ++i)
    known[i] = {.node = LoneMember::peer(i), .peer = LoneMember::address_of(LoneMember::peer(i))};
  Membership founder(Profile::lan(), LoneMember::statement(LoneMember::us()), Random(1));
  founder.start(ClusterId{9}, known, {}, out);
  out.clear();
  founder.introduce_ourselves(out, true);
  REQUIRE(out.effects().size() == 100);
  for (std::size_t i = 3; i < 100; ++i) {
    const auto& sent = std::get<port::SendDatagram>(out.effects()[i]);
    CHECK(sent.to == known[i].peer);
    CHECK(wire::decode_datagram(sent.bytes).value().updates == std::vector{founder.self()});
  }
}

TEST_CASE("strangers beyond the limit are not taken in") {
  LoneMember member(1);
  std::vector<wire::MemberUpdate> flood;
  for (std::uint64_t i = 0; i < membership::members_max + 500; ++i)
    flood.push_back(LoneMember::statement(NodeId{100 + i}));
  member.say_by_stream(LoneMember::peer(0), wire::PushPull{.reply_wanted = false, .epoch = {}, .members = flood});
  CHECK(member.room.members().size() == membership::members_max + 1);
}

TEST_CASE("the book changes with what is worth keeping, and not with suspicions") {
  LoneMember member(3);
  const auto said = [&](MemberState state, std::uint32_t incarnation) {
    member.say(LoneMember::peer(1), wire::Gossip{}, {LoneMember::statement(LoneMember::peer(0), state, incarnation)});
    return member.room.book_version();
  };
  const auto first = member.room.book_version();
  CHECK(said(MemberState::suspect, 0) == first);
  CHECK(said(MemberState::alive, 1) == first);
  CHECK(said(MemberState::dead, 1) == first);  // another's verdict, which the member has time to refute
  member.run_answered_for(5s);
  const auto died = member.room.book_version();
  CHECK(died > first);
  CHECK(said(MemberState::alive, 2) > died);
  const auto members = member.room.members();
  CHECK(members.size() == 4);
  CHECK(std::is_sorted(members.begin(), members.end(), [](const auto& a, const auto& b) { return a.node < b.node; }));
}

TEST_CASE("what the book says of ourselves makes this life later than that one") {
  auto earlier = LoneMember::statement(NodeId{1});
  earlier.generation = Generation{7};
  Membership room(Profile::lan(), LoneMember::statement(NodeId{1}), Random(1));
  port::Outbox out;
  room.start(ClusterId{77}, {earlier}, Instant{}, out);
  CHECK(room.self().generation == Generation{8});
}

TEST_CASE("a member that gossip has not described speaks the version that the ring requires") {
  LoneMember member(1);
  const NodeId unheard{77};
  member.room.on_ring(Epoch{2}, {LoneMember::us(), unheard}, member.out, ring::Feature::policy.since.protocol);
  CHECK(member.room.speaks(unheard) == ring::Feature::policy.since.protocol);
}

TEST_CASE("stale timers are ignored") {
  LoneMember member(2);
  member.forget();
  member.room.on_timer(0, Instant{1h}, member.out);
  member.room.on_timer(999, Instant{1h}, member.out);
  CHECK(member.out.effects().empty());
}
