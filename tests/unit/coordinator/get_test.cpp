#include "format/reserved_bucket.hpp"
#include "world.hpp"

using namespace starling;
using namespace starling::coordinator;
using namespace starling::coordinator::test;

namespace {

const causal::Object old_value = object({sibling(a1, "old")});
const causal::Object new_value = object({sibling(a2, "new")});
const causal::Object other_value = object({sibling(b1, "other")});
const causal::Object deleted = object({tombstone(a2)});

std::vector<Bytes> values(const World& world) { return world.answer<port::GetReply>().values; }

causal::VersionVector context(const World& world, BytesView key) {
  const auto opened = causal::open_context(secret, key_of(key).token, world.answer<port::GetReply>().context);
  REQUIRE(opened);
  return *opened;
}

}  // namespace

TEST_CASE("a read at one replica, ourselves, touches no network") {
  World world;
  world.get("k", level(1));
  CHECK(world.messages.empty());
  CHECK(world.stored_first<storage::Get>().key == key_of("k"));
  world.storage_answers(got(old_value));
  CHECK(values(world) == std::vector<Bytes>{"old"});
  CHECK(context(world, "k") == old_value.context);
  CHECK(world.coordinator.in_flight() == 0);
}

TEST_CASE("a quorum read asks storage in full and one peer for a digest, and is done when they agree") {
  World world;
  world.get("k");
  REQUIRE(world.messages.size() == 1);
  const auto request = world.sent_to<wire::ReadRequest>(second);
  CHECK_FALSE(request.full);
  CHECK(request.epoch == world.ring.epoch());
  CHECK(request.key == key_of("k").bytes);
  CHECK(request.partition == world.ring.partition_of(key_of("k").token));
  CHECK(request.ttl == 2s);
  world.storage_answers(got(old_value));
  CHECK(world.answers.empty());
  world.reply(second, digest(request, old_value));
  CHECK(values(world) == std::vector<Bytes>{"old"});
  CHECK(world.messages.size() == 1);
}

TEST_CASE("an upload reads a majority although reads default to one, unless its writes need none and it is down") {
  const auto asked = [](Config config, std::set<NodeId> down, port::QuorumLevel r = {}) {
    World world({us, second, third}, config);
    world.down = std::move(down);
    world.ask(port::GetRequest{.key = key_of("k"), .r = r, .hidden = true});
    return world.answers.empty() ? world.stored.size() + world.messages.size() : 0;
  };
  CHECK(asked({.read = level(1)}, {}) == 2);
  CHECK(asked({.read = level(1)}, {third}) == 2);
  CHECK(asked({.read = level(1)}, {second, third}) == 0);
  CHECK(asked({.read = level(1), .write = level(1)}, {}) == 2);
  CHECK(asked({.read = level(1), .write = level(1)}, {second, third}) == 1);
  CHECK(asked({.read = level(3)}, {}) == 3);
  CHECK(asked({}, {}, level(1)) == 1);
}

TEST_CASE("the read of a context for a write asks a majority, unless the write needs none and it is down") {
  const auto asked = [](port::QuorumLevel w, std::set<NodeId> down) {
    World world({us, second, third}, {.read = level(1)});
    world.down = std::move(down);
    world.ask(port::GetRequest{.key = key_of("k"), .for_write = w});
    return world.answers.empty() ? world.stored.size() + world.messages.size() : 0;
  };
  CHECK(asked({}, {}) == 2);
  CHECK(asked({}, {second, third}) == 0);
  CHECK(asked(level(1), {}) == 2);
  CHECK(asked(level(1), {second, third}) == 1);
}

TEST_CASE("a replica that we owe writes is asked last: what it has may be old") {
  World world;
  world.owed = {{second, 7}};
  world.get("k");
  REQUIRE(world.messages.size() == 1);
  CHECK_FALSE(world.sent_to<wire::ReadRequest>(third).full);
  world.lose(third);
  CHECK(world.sent_to<wire::ReadRequest>(second).full);
}

TEST_CASE("the digest is asked of the replica that reads here at present") {
  World world;
  world.peer_read = {third, world.now};
  NodeId asked = second;
  SUBCASE("it has just read") { asked = third; }
  SUBCASE("it has fallen silent") { world.now = world.now + 10ms; }
  SUBCASE("it has missed writes") { world.owed = {{third, 1}}; }
  SUBCASE("it cannot be reached") { world.down = {third}; }
  SUBCASE("the reader is no replica of the key") { world.peer_read.node = stranger; }
  world.get("k");
  REQUIRE(world.messages.size() == 1);
  CHECK_FALSE(world.sent_to<wire::ReadRequest>(asked).full);
}

TEST_CASE("a node that is no replica asks the first one in full, whichever reads here") {
  World world({second, third, stranger});
  world.peer_read = {stranger, world.now};
  world.get("k");
  REQUIRE(world.messages.size() == 2);
  CHECK(world.sent_to<wire::ReadRequest>(second).full);
  CHECK_FALSE(world.sent_to<wire::ReadRequest>(stranger).full);
}

TEST_CASE("the digest may come before the local answer") {
  World world;
  world.get("k");
  world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), old_value));
  CHECK(world.answers.empty());
  world.storage_answers(got(old_value));
  CHECK(values(world) == std::vector<Bytes>{"old"});
}

TEST_CASE("a node that is no replica asks the first one in full and the next for a digest") {
  World world({second, third, stranger});
  world.get("k");
  CHECK(world.stored.empty());
  const auto whole = world.sent_to<wire::ReadRequest>(second);
  const auto half = world.sent_to<wire::ReadRequest>(third);
  CHECK(whole.full);
  CHECK_FALSE(half.full);
  world.reply(third, digest(half, new_value));
  world.reply(second, full(whole, new_value));
  CHECK(values(world) == std::vector<Bytes>{"new"});
}

TEST_CASE("nothing found is an answer, with the context of what has been seen") {
  World world;
  const causal::Object nothing = object({}, seen({a2, b1}));
  world.get("k");
  world.storage_answers(got(nothing));
  world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), nothing));
  CHECK(values(world).empty());
  CHECK(context(world, "k") == nothing.context);
}

TEST_CASE("a digest that differs is followed up in full, and the states are joined") {
  World world;
  world.get("k");
  world.storage_answers(got(old_value));
  world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), other_value));
  CHECK(world.noticed(port::NoticeKind::read_mismatched) == 1);
  CHECK(world.answers.empty());
  const auto request = world.sent_to<wire::ReadRequest>(second);
  CHECK(request.full);
  world.reply(second, full(request, other_value));
  CHECK(values(world) == std::vector<Bytes>{"old", "other"});
  CHECK(context(world, "k") == seen({a1, b1}));
}

TEST_CASE("a delete reads only an outline, and reads again if that would have to be joined") {
  for (const bool differs : {false, true}) {
    World world;
    world.ask(port::PutRequest{.key = key_of("k"), .tombstone = true});
    REQUIRE(std::get<storage::Get>(world.stored.front().command).outline);
    causal::Object outline = old_value;
    outline.siblings.front().value.clear();
    world.storage_answers(storage::Answer(storage::GetAnswer{.object = outline, .is_outline = true}));
    world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), differs ? other_value : old_value));
    if (differs) world.reply(second, full(world.sent_to<wire::ReadRequest>(second), other_value));
    REQUIRE(world.stored.size() == 1);
    const storage::Command& next = world.stored.front().command;
    CHECK((differs ? !std::get<storage::Get>(next).outline : std::get<storage::Put>(next).context.covers(a1)));
  }
}

TEST_CASE("a delete that one replica has seen hides the value that another still holds") {
  World world;
  world.get("k");
  world.storage_answers(got(old_value));
  world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), deleted));
  world.reply(second, full(world.sent_to<wire::ReadRequest>(second), deleted));
  CHECK(values(world).empty());
}

TEST_CASE("after a mismatch a replica whose digest agreed is asked in full too: it may know of a delete") {
  World world;
  world.get("k", level(3));
  const auto two = object({sibling(a1, "old"), sibling(b1, "other")});
  const auto knows_of_delete = object({sibling(a1, "old")}, seen({b1}));
  const auto asked_second = world.sent_to<wire::ReadRequest>(second);
  const auto asked_third = world.sent_to<wire::ReadRequest>(third);
  world.storage_answers(got(old_value));
  world.reply(second, digest(asked_second, knows_of_delete));  // equal to ours
  world.reply(third, digest(asked_third, two));
  world.reply(second, full(asked_second, knows_of_delete));
  world.reply(third, full(asked_third, two));
  CHECK(values(world) == std::vector<Bytes>{"old"});
}

TEST_CASE("a digest that arrives twice is not taken for the full answer") {
  World world;
  world.get("k");
  const auto request = world.sent_to<wire::ReadRequest>(second);
  world.storage_answers(got(old_value));
  world.reply(second, digest(request, other_value));
  world.reply(second, digest(request, other_value));
  CHECK(world.answers.empty());
  CHECK(world.noticed(port::NoticeKind::message_malformed) == 0);
  world.reply(second, full(request, other_value));
  CHECK(values(world).size() == 2);
}

TEST_CASE("values that one client request has left twice are shown once") {
  World world;
  const auto twice = [](causal::Dot dot, Bytes value, std::uint64_t request) {
    return causal::Sibling{.dot = dot, .request = request, .value = std::move(value)};
  };
  world.get("k", level(1));
  world.storage_answers(
      got(object({twice(a1, "once", 7), twice(a2, "x", 0), twice(b1, "once", 7), twice({{103}, 1}, "x", 0)})));
  CHECK(values(world) == std::vector<Bytes>{"once", "x", "x"});
}

TEST_CASE("a replica that refuses is replaced by the next at once, in full") {
  World world;
  world.get("k");
  world.reply(second, refusal(world.sent_to<wire::ReadRequest>(second), ErrorCode::overloaded));
  const auto request = world.sent_to<wire::ReadRequest>(third);
  CHECK(request.full);
  world.storage_answers(got(old_value));
  world.reply(third, full(request, old_value));
  CHECK(values(world) == std::vector<Bytes>{"old"});
}

TEST_CASE("a failed local read is replaced too") {
  World world;
  world.get("k", level(1));
  world.storage_answers(fail(ErrorCode::storage_failed, "bad disk"));
  const auto request = world.sent_to<wire::ReadRequest>(second);
  CHECK(request.full);
  world.reply(second, full(request, new_value));
  CHECK(values(world) == std::vector<Bytes>{"new"});
}

TEST_CASE("bytes that are no object count as a failure and are reported with the peer's name") {
  World world({second, third, stranger});
  world.get("k", level(1));
  world.reply(second, wire::ReadReply{.request = world.sent_to<wire::ReadRequest>(second).request, .object = "\xff?"});
  CHECK(world.noticed(port::NoticeKind::message_malformed) == 1);
  world.reply(third, full(world.sent_to<wire::ReadRequest>(third), old_value));
  CHECK(values(world) == std::vector<Bytes>{"old"});
}

TEST_CASE("a read or scan whose answers name a missing baseline sends the client to another node") {
  const Bytes compact = "\x03" "12345678";
  World world({second, third, stranger});
  SUBCASE("a read") {
    world.get("k", level(1));
    for (const NodeId node : {second, third, stranger})
      world.reply(node, wire::ReadReply{.request = world.sent_to<wire::ReadRequest>(node).request, .object = compact});
  }
  SUBCASE("a scan") {
    world.ask(port::ScanRequest{.bucket = "b", .r = level(1)});
    for (const NodeId node : {second, third, stranger})
      world.reply(node, wire::ScanReply{.request = world.sent_to<wire::ScanRequest>(node).request, .absent = compact});
  }
  CHECK(world.failure() == ErrorCode::not_ready);
  CHECK(world.noticed(port::NoticeKind::message_malformed) == 0);
}

TEST_CASE("an object that does not cover its own siblings is malformed") {
  World world({second, third, stranger});
  world.get("k", level(1));
  const causal::Object bare{{sibling(a1, "old")}, {}};
  world.reply(second, full(world.sent_to<wire::ReadRequest>(second), bare));
  CHECK(world.noticed(port::NoticeKind::message_malformed) == 1);
  CHECK(world.answers.empty());
}

TEST_CASE("a peer whose connection breaks is replaced at once") {
  World world;
  world.get("k");
  world.storage_answers(got(old_value));
  world.lose(second);
  world.reply(third, full(world.sent_to<wire::ReadRequest>(third), old_value));
  CHECK(values(world) == std::vector<Bytes>{"old"});
}

TEST_CASE("a peer that has answered may be lost without harm") {
  World world;
  world.get("k");
  world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), old_value));
  world.lose(second);
  CHECK(world.sent<wire::ReadRequest>().size() == 1);
  world.storage_answers(got(old_value));
  CHECK(values(world) == std::vector<Bytes>{"old"});
}

TEST_CASE("a peer lost while its full answer is wanted is replaced, and the answer still joins R states") {
  World world;
  world.get("k");
  world.storage_answers(got(old_value));
  world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), other_value));
  world.lose(second);
  CHECK(world.answers.empty());
  world.reply(third, full(world.sent_to<wire::ReadRequest>(third), new_value));
  CHECK(values(world) == std::vector<Bytes>{"new"});
}

TEST_CASE("replicas that are down are passed over from the start") {
  World world;
  world.down = {second};
  world.get("k");
  REQUIRE(world.messages.size() == 1);
  CHECK(world.messages.front().first == third);
}

TEST_CASE("fewer reachable than R is unavailable at once, and nobody is bothered") {
  World world;
  world.down = {second, third};
  world.get("k");
  CHECK(world.failure() == ErrorCode::unavailable);
  CHECK(world.messages.empty());
  CHECK(world.stored.empty());
  CHECK(world.coordinator.in_flight() == 0);
}

TEST_CASE("a read that loses its last chance is unavailable, and the reason is told") {
  World world;
  world.get("k", level(3));
  world.reply(third, refusal(world.sent_to<wire::ReadRequest>(third), ErrorCode::disk_full));
  CHECK(world.failure() == ErrorCode::unavailable);
  CHECK(world.answer<port::Failure>().error.message.find("DISK_FULL") != std::string::npos);
  CHECK(world.coordinator.in_flight() == 0);
}

TEST_CASE("a read or scan asks again a replica that was learning the ring, if the other one is silent") {
  World world;
  world.get("k");
  world.storage_answers(got({}));
  const auto read = world.sent_to<wire::ReadRequest>(second);
  world.reply(second, refusal(read, ErrorCode::stale_ring));
  world.ask(port::ScanRequest{.bucket = "b"});
  world.storage_answers(world.stored.back().ticket.number, storage::ScanAnswer{});
  const auto scan = world.sent_to<wire::ScanRequest>(second);
  world.reply(second, wire::ScanReply{scan.request, Error{ErrorCode::stale_ring, {}}});
  world.pass(300ms);
  CHECK(world.sent_to<wire::ReadRequest>(second).request != read.request);
  for (const auto& store : std::vector(world.stored))  // the others are asked once the first page is here
    if (std::holds_alternative<storage::Scan>(store.command))
      world.storage_answers(store.ticket.number, storage::ScanAnswer{});
  CHECK(world.sent_to<wire::ScanRequest>(second).request != scan.request);
}

TEST_CASE(
    "a read that a replica refuses because of its ring begins again, and what comes to the first attempt is late") {
  World world;
  world.get("k", level(3));
  const auto first = world.sent_to<wire::ReadRequest>(third);
  world.reply(third, refusal(first, ErrorCode::stale_ring));
  CHECK(world.answers.empty());
  world.pass(20ms);
  const auto second_attempt = world.sent_to<wire::ReadRequest>(third);
  CHECK(second_attempt.request != first.request);
  world.reply(third, digest(first, {}));
  world.reply(third, digest(second_attempt, {}));
  world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), {}));
  world.stored.erase(world.stored.begin());  // of the first attempt
  world.storage_answers(got({}));
  CHECK(world.answer<port::GetReply>().values.empty());
}

TEST_CASE("a late answer sends the read to the next replica, and whoever comes first counts") {
  World world;
  world.get("k");
  world.storage_answers(got(old_value));
  world.pass(250ms);
  CHECK(world.noticed(port::NoticeKind::read_hedged) == 1);
  const auto hedge = world.sent_to<wire::ReadRequest>(third);
  CHECK(hedge.full);
  CHECK(hedge.ttl < 2s);
  world.reply(third, full(hedge, old_value));
  CHECK(values(world) == std::vector<Bytes>{"old"});
  world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), new_value));
  CHECK(world.answers.size() == 1);
}

TEST_CASE("a hedge asks only for the digest of a large object that is already here") {
  const Bytes value(64 * 1024, 'v');
  const causal::Object large = object({sibling(a1, value)});
  World world;
  world.get("k");
  world.storage_answers(got(large));
  world.pass(250ms);
  const auto late = world.sent_to<wire::ReadRequest>(second);
  const auto hedge = world.sent_to<wire::ReadRequest>(third);
  CHECK_FALSE(hedge.full);
  world.messages.clear();

  SUBCASE("an equal digest ends the read") {
    world.reply(third, digest(hedge, large));
    CHECK(values(world) == std::vector<Bytes>{value});
  }
  SUBCASE("a different one is followed by its object") {
    world.reply(third, digest(hedge, new_value));
    REQUIRE(world.sent_to<wire::ReadRequest>(third).full);
    world.reply(third, full(hedge, new_value));
    CHECK(values(world) == std::vector<Bytes>{"new"});
  }
  SUBCASE("the late replica still counts if the hedged one differs and then fails") {
    world.reply(third, digest(hedge, new_value));
    world.lose(third);
    world.reply(second, digest(late, new_value));
    REQUIRE(world.sent_to<wire::ReadRequest>(second).full);
    world.reply(second, full(late, new_value));
    CHECK(values(world) == std::vector<Bytes>{"new"});
  }
}

TEST_CASE("a replica can tell a repair that takes its tombstone from a new write") {
  for (const causal::Object* behind : {&old_value, &deleted}) {
    World world;
    world.get("k");
    causal::Object reaped = other_value;
    reaped.context.advance(a2);
    world.storage_answers(got(reaped));
    world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), *behind));
    world.reply(second, full(world.sent_to<wire::ReadRequest>(second), *behind));
    CHECK(world.sent_to<wire::MergeRequest>(second).background == (behind == &deleted));
  }
}

TEST_CASE("a late local read is hedged as well") {
  World world;
  world.get("k");
  world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), new_value));
  world.pass(250ms);
  world.reply(third, full(world.sent_to<wire::ReadRequest>(third), new_value));
  CHECK(values(world) == std::vector<Bytes>{"new"});
  world.storage_answers(got(old_value));
  CHECK(world.answers.size() == 1);
}

TEST_CASE("the hedge goes out sooner once answers have been quick") {
  Config config;
  config.hedge_floor = 2ms;
  World world({us, second, third}, config);
  for (int i = 0; i < 5'000; ++i) {
    world.messages.clear();
    world.answers.clear();
    world.get("k");
    world.storage_answers(got(old_value));
    world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), old_value));
  }
  CHECK(world.noticed(port::NoticeKind::read_hedged) == 0);
  world.get("k");
  world.pass(1ms);
  CHECK(world.noticed(port::NoticeKind::read_hedged) == 0);
  world.pass(2ms);
  CHECK(world.noticed(port::NoticeKind::read_hedged) == 1);
}

TEST_CASE("a chunk is not late by the measure of small values, nor does it change that measure") {
  World world;
  for (int i = 0; i < 5'000; ++i) {
    world.messages.clear();
    world.get("k");
    world.storage_answers(got(old_value));
    world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), old_value));
  }
  const ring::Key chunk = *ring::Key::make(ring::reserved_bucket, ring::chunk_prefix);
  for (int i = 0; i < 100; ++i) world.get(chunk);
  world.pass(249ms);
  CHECK(world.noticed(port::NoticeKind::read_hedged) == 0);
  world.pass(1ms);
  CHECK(world.noticed(port::NoticeKind::read_hedged) == 100);
  world.get("k");
  world.pass(3ms);
  CHECK(world.noticed(port::NoticeKind::read_hedged) == 101);
}

TEST_CASE("a lost hedge does not end a read that can still be answered") {
  World world;
  world.get("k");
  world.storage_answers(got(old_value));
  world.pass(250ms);
  world.lose(third);
  CHECK(world.answers.empty());
  world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), old_value));
  CHECK(values(world) == std::vector<Bytes>{"old"});
}

TEST_CASE("a read that nobody answers times out, and late answers are ignored") {
  World world;
  world.get("k");
  world.pass(2s - 1ns);
  CHECK(world.answers.empty());
  world.pass(1ns);
  CHECK(world.failure() == ErrorCode::timed_out);
  CHECK(world.noticed(port::NoticeKind::request_timed_out) == 1);
  world.storage_answers(got(old_value));
  world.reply(second, digest(world.sent_to<wire::ReadRequest>(second), old_value));
  CHECK(world.answers.size() == 1);
  CHECK(world.coordinator.in_flight() == 0);
}

TEST_CASE("an answer that comes after the deadline but before its timer is too late as well") {
  World world;
  world.get("k", level(1));
  world.now = world.now + 3s;
  world.storage_answers(got(old_value));
  CHECK(world.failure() == ErrorCode::timed_out);
}

TEST_CASE("replies from strangers, for other requests and of other kinds change nothing") {
  World world;
  world.get("k");
  const auto request = world.sent_to<wire::ReadRequest>(second);
  world.storage_answers(got(old_value));
  world.reply(stranger, digest(request, old_value));
  world.reply(third, digest(request, old_value));  // a replica, but it was not asked
  world.reply(second, wire::ReadReply{.request = {request.request.value + 1}});
  world.reply(second, wire::MergeReply{.request = request.request});
  world.reply(second, wire::ForwardReply{.request = request.request});
  CHECK(world.answers.empty());
  world.reply(second, digest(request, old_value));
  CHECK(values(world) == std::vector<Bytes>{"old"});
}
