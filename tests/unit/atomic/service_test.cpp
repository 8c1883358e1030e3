#include <doctest/doctest.h>

#include "../../scenarios/histories/histories.hpp"
#include "../../support/paxos_world.hpp"
#include "atomic/ceiling.hpp"
#include "atomic/register.hpp"
#include "redis/encoding/collection.hpp"
#include "sim/mutants.hpp"

namespace starling::atomic::test {
namespace {

bool fails_with(const Outcome& outcome, ErrorCode code) { return !outcome && outcome.error().code == code; }

TEST_CASE("each history is linearizable, and is not with its planted bug") {
  for (const sim::PlantedHistory& history : sim::paxos_histories()) {
    INFO(std::string(history.what));
    CHECK(history.live().empty());
    sim::plant(history.bug);
    CHECK_FALSE(history.live().empty());
    sim::plant(Bug::none);
  }
}

TEST_CASE_FIXTURE(PaxosWorld, "a read costs one exchange, and a write one round trip") {
  const std::uint64_t version = ask(a, put("x")).value().version;
  messages = writes = 0;
  CHECK(ask(a).value().value == "x");
  CHECK(messages == 2);
  CHECK(writes == 0);
  CHECK(ask(a, {.kind = Kind::put, .if_version = version}).value().version == version + 1);
  CHECK(messages == 2 + 4);
  CHECK(writes == 3);
}

TEST_CASE_FIXTURE(PaxosWorld, "a restarted replica costs one more prepare, and then gets every write again") {
  ask(a, put("x"));
  restart(c);
  for (int i = 0; i < 2; ++i) ask(a, put("y"));
  messages = writes = 0;
  ask(a, put("z"));
  CHECK(messages == 4);
  CHECK(writes == 3);
}

TEST_CASE_FIXTURE(PaxosWorld, "a restarted proposer does not reuse a ballot whose round equals its ceiling") {
  ask(a, put("x"));
  const std::uint64_t round = top_of(row(a)).value().ballot.round;
  REQUIRE(execute(a, storage::SaveRecord{Ceiling::record_name, "\1" + encode_varint(round)}));
  restart(a);
  CHECK(ask(a, put("y")).value().applied);
  CHECK(top_of(row(a)).value().ballot.round > round);
}

TEST_CASE_FIXTURE(PaxosWorld, "reads and failed comparisons write nothing") {
  SUBCASE("after a restart, with a replica down") {
    ask(a, put("x"));
    for (const NodeId node : {a, b, c}) restart(node, {a, c});
  }
  SUBCASE("after a restart of four replicas") {
    set_replicas({a, b, c, d});
    ask(a, put("x"));
    for (const NodeId node : {a, b, c, d}) restart(node);
  }
  SUBCASE("at a replica that has missed the write") { propose(b, c, put("x")); }
  SUBCASE("at a replica that has a copy") {
    propose(b, c, put("x"));
    pull(b, a);
  }
  SUBCASE("after a ring change") {
    ask(a, put("x"));
    set_replicas({a, d, c});
    pull(b, d);
  }
  writes = 0;
  CHECK(ask(a).value().value == "x");
  CHECK(ask(a, create("y")).value().value == "x");
  key = *ring::Key::make_atomic("bucket", "absent");
  CHECK_FALSE(ask(a, removal()).value().applied);
  CHECK(writes == 0);
}

TEST_CASE_FIXTURE(PaxosWorld, "operations from all nodes share a round") {
  ask(a, increment());
  writes = 0;
  host(a).disk_stalled = true;
  for (std::uint64_t i = 0; i < 200; ++i) ask(NodeId{i % 4 + 1}, increment(i / 2 + 1));  // each one twice
  release();
  CHECK(ask(d).value().value == "101");
  CHECK(writes == 2 * 3);
}

TEST_CASE_FIXTURE(PaxosWorld, "a proposer whose disk hangs leaves writes to another replica") {
  ask(a, put("x"));
  host(a).disk_stalled = true;
  ask(a, put("hangs"));
  skip(1min);
  CHECK(ask(d, put("y")).value().applied);
}

TEST_CASE_FIXTURE(PaxosWorld, "writes without an id leave one receipt for each node") {
  for (std::uint64_t i = 0; i < 200; ++i) ask(NodeId{i % 4 + 1}, increment());
  CHECK(row(c).siblings.at(0).value.size() < 256);
}

TEST_CASE_FIXTURE(PaxosWorld, "an id that is reused for another operation is a new write") {
  ask(a, increment(1));
  CHECK(ask(a, {.kind = Kind::add, .addend = 5, .request_id = 1}).value().value == "6");
}

TEST_CASE_FIXTURE(PaxosWorld, "the bucket's time to live applies, and a sweep waits for it") {
  key = *ring::Key::make_atomic("sessions", "key");
  CHECK(ask(d, {.kind = Kind::put, .ttl_ms = 0}).value().ttl_ms == 0);
  CHECK(ask(d, put("x")).value().ttl_ms == 700);
  sweep(a, {b, c}, 0s);
  CHECK(ask(d).value().found());
  sweep(a, {b, c});
  CHECK_FALSE(row(c).live());
  CHECK(host(a).service->idle());
}

TEST_CASE_FIXTURE(PaxosWorld, "a deadline waits until the time is known") {
  time.latest.reset();
  const Outcome& outcome = ask(a, {.kind = Kind::put, .ttl_ms = 5});
  time.latest = WallTime{now_ms() + 100};
  run_for(100ms);
  CHECK(outcome.value().expires == now_ms() + 105);
}

TEST_CASE_FIXTURE(PaxosWorld, "when the proposer is lost, requests move on at once") {
  delay<wire::AtomicOutcome>(a);
  const Outcome& named = ask(d, increment(1));
  const Outcome& unnamed = ask(d, increment());
  const Outcome& read = ask(d);
  const Outcome& unapplied = ask(d, {.kind = Kind::put, .if_version = 0, .request_id = 2});
  disconnect(d, a);
  CHECK(named.value().value == "1");
  CHECK(unnamed.value().value == "2");
  CHECK(read.value().value == "2");
  CHECK(fails_with(unapplied, ErrorCode::in_doubt));
}

TEST_CASE_FIXTURE(PaxosWorld, "a read does not wait for a silent proposer") {
  ask(a, put("x"));
  delay<wire::AtomicOutcome>(a);
  const Outcome& read = ask(d);
  run_for(300ms);
  CHECK(read.value().value == "x");
}

TEST_CASE_FIXTURE(PaxosWorld, "a proposer learns that its disk has lost its last proposal, and only then") {
  propose(a, b, put("x"));
  restart(a);
  CHECK(host(a).recovering.empty());
  const storage::MemoryEngine older = host(a).disk;
  REQUIRE(propose(a, b, put("y")));
  host(a).disk = older;
  restart(a);
  CHECK_FALSE(host(a).recovering.empty());
}

TEST_CASE_FIXTURE(PaxosWorld, "a read does not return a proposal that only the old list has accepted") {
  ask(a, put("x"));
  set_replicas({a, b, c}, {d, b, c});
  pull(a, d);
  host(d).disk_stalled = true;
  host(a).reaches = {b, d};
  CHECK_FALSE(ask(a, put("y")));
  CHECK_FALSE(propose(b, a));
}

TEST_CASE_FIXTURE(PaxosWorld, "receipts outlive restarts of all replicas, also those of a deleted key") {
  for (std::uint64_t id = 1; id <= 200; ++id) {
    ask(a, increment(id));
    if (id % 100 != 0) continue;
    ask(a, removal());
    sweep(a, {b, c}, 20s);
    for (const NodeId node : {a, b, c}) restart(node, {});
    host(a).reaches = {b, c};
  }
  for (std::uint64_t id = 1; id <= 200; ++id) CHECK(propose(c, b, increment(id)).value().applied);
  CHECK_FALSE(ask(a).value().found());
}

TEST_CASE_FIXTURE(PaxosWorld, "clocks far apart grant no lease, but release one") {
  key = *ring::Key::make_atomic("sessions", "key");
  ask(a, put("x"));
  time.latest = WallTime{now_ms() + 60'001};
  CHECK(fails_with(ask(a, put("y")), ErrorCode::unavailable));
  CHECK(ask(a, removal()).value().applied);
}

TEST_CASE_FIXTURE(PaxosWorld, "a silent acceptor delays only one round") {
  delay<wire::AtomicPromise>(b);
  const Outcome& first = ask(a, increment());
  run_for(30ms);
  CHECK(first.value().applied);
  CHECK(ask(a, increment()).value().value == "2");
}

TEST_CASE_FIXTURE(PaxosWorld, "a write is in doubt only once it was proposed") {
  ErrorCode expected = ErrorCode::unavailable;
  disconnect(a, c);
  SUBCASE("no majority") { disconnect(a, b); }
  SUBCASE("no promise") {
    delay<wire::AtomicPromise>(b);
    expected = ErrorCode::timed_out;
  }
  SUBCASE("no acceptance") {
    delay<wire::AtomicAccepted>(a, b, c);
    expected = ErrorCode::in_doubt;
  }
  const Outcome& outcome = ask(a, put("x"));
  run_for(5s);
  CHECK(fails_with(outcome, expected));
  CHECK(row(a).live() == (expected == ErrorCode::in_doubt));
}

TEST_CASE_FIXTURE(PaxosWorld, "a retry is in doubt once the receipt that it was not applied is proposed") {
  delay<wire::AtomicAccepted>(a, b, c);
  auto retry = removal();
  retry.request_id = 7;
  retry.retry_age_ms = 0;
  const Outcome& outcome = ask(a, retry);
  run_for(5s);
  CHECK(fails_with(outcome, ErrorCode::in_doubt));
}

TEST_CASE_FIXTURE(PaxosWorld, "a retry that was not applied gets the same answer after the key is deleted") {
  auto found = put(Bytes(1000, 'x'));
  auto retry = put("mine");
  retry.if_version = 0;
  SUBCASE("a put if absent") {}
  SUBCASE("one that has found a Redis hash") {
    found.type = ValueType::hash;
    found.value = redis::make_collection(found.type, {"field", "value"}).value();
  }
  SUBCASE("an addition that has found a long value") {
    found.value.resize(20'000, 'x');
    retry = increment();
  }
  const std::uint64_t version = ask(a, found).value().version;
  retry.request_id = 7;
  retry.retry_age_ms = 0;
  REQUIRE_FALSE(ask(a, retry).value().applied);
  ask(a, removal());
  const Outcome& again = ask(a, retry);
  REQUIRE(again);
  CHECK_FALSE(again.value().applied);
  CHECK((again.value().version == version && again.value().type == found.type));
  CHECK((retry.kind == Kind::add || again.value().value == found.value));
  CHECK_FALSE(ask(a).value().found());
}

TEST_CASE_FIXTURE(PaxosWorld, "full disks refuse writes, and still read and delete") {
  host(a).disk.fill(true);
  CHECK(ask(a, put("x")).value().applied);
  for (const NodeId node : {b, c}) host(node).disk.fill(true);
  CHECK(fails_with(ask(a, put("y")), ErrorCode::disk_full));
  CHECK(ask(a).value().value == "x");
  CHECK(ask(a, removal()).value().applied);
  sweep(a, {b, c});
  CHECK_FALSE(row(b).live());
}

TEST_CASE_FIXTURE(PaxosWorld, "a row that one replica has silently lost is not taken for deleted") {
  ask(a, put("x"));
  for (const NodeId node : {a, b}) {
    storage::Engine& disk = host(node).disk;
    REQUIRE((disk.begin() && disk.erase(key) && disk.commit()));
    CHECK(ask(a).value().value == "x");
  }
}

TEST_CASE_FIXTURE(PaxosWorld, "a single replica serves alone") {
  set_replicas({a});
  ask(a, increment(1));
  restart(a, {});
  CHECK(ask(a, increment(1)).value().value == "1");
  CHECK(ask(a, increment(2)).value().value == "2");
}

TEST_CASE_FIXTURE(PaxosWorld, "requests beyond the limits, or before the upgrade is finished, are refused") {
  const Bytes largest(wire::atomic_value_bytes_max, 'x');
  CHECK(fails_with(ask(a, put(largest + "x")), ErrorCode::invalid));
  CHECK(fails_with(ask(a, {.kind = Kind::put, .ttl_ms = UINT64_MAX}), ErrorCode::invalid));
  CHECK(fails_with(ask(a, {.kind = Kind::put, .version_min = UINT64_MAX}), ErrorCode::invalid));
  key = *ring::Key::make_atomic(Bytes(ring::bucket_bytes_max, 'b'), Bytes(ring::key_bytes_max, 'k'));
  host(a).disk_stalled = true;
  for (int i = 0; i < 63; ++i) ask(a, put(largest));
  CHECK(fails_with(ask(a, put(largest)), ErrorCode::overloaded));
  release();
  CHECK(ask(a, put(largest)).value().applied);
  CHECK(fails_with(ask(a, {.kind = Kind::put, .receipts = "junk"}), ErrorCode::invalid));
  CHECK(fails_with(ask(a, acquire(Bytes(257, 'x'))), ErrorCode::invalid));
  policy = {};
  set_replicas({a, b, c});
  CHECK(fails_with(ask(a), ErrorCode::invalid));
}

}  // namespace
}  // namespace starling::atomic::test
