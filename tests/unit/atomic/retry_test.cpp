// A retry is answered from its receipt. If that may be gone, it is in doubt, and is never applied again.
#include <doctest/doctest.h>

#include <string>

#include "../../support/paxos_world.hpp"
#include "atomic/register.hpp"

namespace starling::atomic::test {
namespace {

struct RetryWorld : PaxosWorld {
  void count_to(std::uint64_t last) {
    host(a).disk_stalled = last - counted > 1000;  // so that they share rounds
    while (counted < last) ask(a, increment(++counted));
    release();
  }
  void restart_all() {
    for (const NodeId node : {a, b, c, d}) restart(node, {});
  }
  /// Retries the first write, and then one that never arrived.
  void check_exact(NodeId proposer, NodeId peer) {
    CHECK(propose(proposer, peer, retry_of(increment(1), 30s)).value().value == "1");
    CHECK(propose(proposer, peer, retry_of(increment(counted + 1), 30s)).value().value == std::to_string(counted + 1));
  }
  /// Retries the first write, and then one that began after the loss and never arrived.
  void check_forgotten(NodeId proposer, NodeId peer, Duration age = 1min) {
    skip(40s);
    const Outcome& old = propose(proposer, peer, retry_of(increment(1), age));
    REQUIRE_FALSE(old);
    CHECK(old.error().code == ErrorCode::in_doubt);
    CHECK(propose(proposer, peer, retry_of(increment(counted + 1), 30s)).value().value == std::to_string(counted + 1));
  }
  void move_from_a_to_d() {
    set_replicas({a, b, c}, {d, b, c});
    announce_ring(d);
    pull(a, d);
    set_replicas({d, b, c});
    announce_ring(d);
  }

  std::uint64_t counted{};
};

TEST_CASE_FIXTURE(RetryWorld, "a retry of any age is exact while nothing is forgotten") {
  count_to(40);
  skip(1h);
  restart_all();
  CHECK(propose(a, b, retry_of(increment(41), 59min)).value().value == "41");
  CHECK(propose(a, b, retry_of(increment(1), 1h)).value().value == "1");
}

TEST_CASE_FIXTURE(RetryWorld, "a retry is in doubt after its receipt has expired") {
  count_to(40);
  skip(11min);
  count_to(41);
  CHECK(top_of(row(a)).value().receipts.others.entries.size() == receipts_kept);
  check_forgotten(a, b, 12min);
  CHECK(ask(a, retry_of(increment(40), 1h)).value().value == "40");
  const wire::AtomicOperation swap{.kind = Kind::put, .if_version = ask(a).value().version, .request_id = 99};
  CHECK(ask(a, retry_of(swap, 1h)).value().applied);
}

TEST_CASE_FIXTURE(RetryWorld, "a retry is in doubt after more writes with ids than the register holds") {
  count_to(2000);
  check_forgotten(a, b);
}

TEST_CASE_FIXTURE(RetryWorld, "a hot key answers the retries of sessions") {
  ask(a, in_session(1, 1));
  for (std::uint64_t sequence = 1; sequence <= 5000; ++sequence) ask(a, in_session(2, sequence));
  CHECK(row(b).siblings.at(0).value.size() < 100);
  count_to(2000);
  CHECK(propose(c, b, retry_of(in_session(1, 1), 30s)).value().value == "1");
  CHECK(propose(c, b, retry_of(in_session(3, 1), 30s)).value().value == "7002");
}

TEST_CASE_FIXTURE(RetryWorld, "a retry is exact after two disks were replaced in turn, also past a restart") {
  count_to(40);
  for (const NodeId node : {b, c}) {
    host(node).disk = {};
    restart(node);
    pull(a, node);
    host(node).recovering.clear();
  }
  restart_all();
  check_exact(b, c);
}

TEST_CASE_FIXTURE(RetryWorld, "a retry is exact at a new replica and one that missed the write, also past a restart") {
  while (counted < 40) propose(a, b, increment(++counted));
  move_from_a_to_d();
  restart_all();
  check_exact(d, c);
}

TEST_CASE_FIXTURE(RetryWorld, "a retry is exact after the cluster has shrunk to a replica that missed the write") {
  while (counted < 40) propose(a, b, increment(++counted));
  pull(a, c);
  set_replicas({c});
  check_exact(c, c);
}

TEST_CASE_FIXTURE(RetryWorld, "a deleted key answers retries for the window, and then leaves them in doubt") {
  const auto first = ask(a, increment(1)).value();
  ask(a, removal());
  sweep(a, {b, c}, 50s);
  CHECK(ask(d, retry_of(increment(1), 50s)).value().version == first.version);
  sweep(a, {b, c}, 11s);
  for (const NodeId node : {a, b, c}) CHECK_FALSE(row(node).live());
  CHECK(ask(d, retry_of(increment(1), 61s)).error().code == ErrorCode::in_doubt);
  CHECK_FALSE(ask(a).value().found());
}

TEST_CASE_FIXTURE(RetryWorld, "a key deleted while the clock was ahead is swept soon after its next use") {
  const std::uint64_t right = now_ms();
  SUBCASE("by a day") { set_time(right + 24h / 1ms); }
  SUBCASE("by less than the retry window") { set_time(right + 50s / 1ms); }
  ask(a, put("x"));
  ask(a, removal());
  set_time(right);
  ask(a);
  CHECK(row(b).siblings.at(0).expires <= right + retry_window_ms);
}

TEST_CASE_FIXTURE(RetryWorld, "a receipt that one of two clocks has dated ahead is corrected at the key's next use") {
  ask(a, put("x"));
  time.latest = WallTime{now_ms() + 24h / 1ms};
  ask(a, removal());
  set_time(now_ms());
  ask(a);
  CHECK(top_of(row(b)).value().receipts.last_write_ms() <= now_ms());
}

TEST_CASE_FIXTURE(RetryWorld, "until the upgrade is finished, rows stay small and in the format of 0.4.0") {
  set_upgraded(false);
  count_to(100);
  const Register state = top_of(row(c)).value();
  CHECK(state.retiring);
  CHECK(state.receipts.others.entries.size() <= 33);
  CHECK(watch(a, 0).error().code == ErrorCode::unsupported);
  CHECK(ask(a, acquire("x")).error().code == ErrorCode::unsupported);
  SUBCASE("retries are exact") { check_exact(c, b); }
  SUBCASE("or in doubt after a restart") {
    restart_all();
    check_forgotten(c, b);
  }
  SUBCASE("or at a new replica") {
    move_from_a_to_d();
    set_replicas({d});
    check_forgotten(d, d);
  }
  SUBCASE("a swept key's receipts have retired") {
    ask(a, removal());
    sweep(a, {b, c});
    CHECK_FALSE(row(b).live());
    CHECK(propose(c, b, increment(100)).value().value == "100");
  }
  SUBCASE("finishing converts a row with its next write") {
    set_upgraded(true);
    count_to(102);
    CHECK_FALSE(top_of(row(c)).value().retiring);
    CHECK(ask(a, increment(1)).value().value == "1");
    CHECK(ask(a, increment(100)).value().value == "100");
    check_exact(a, b);
    ++counted;
    skip(11min);
    check_forgotten(a, b, 12min);
  }
}

TEST_CASE_FIXTURE(RetryWorld, "a retry age without a request id is refused") {
  CHECK(ask(a, retry_of(increment(), 1s)).error().code == ErrorCode::invalid);
}

}  // namespace
}  // namespace starling::atomic::test
