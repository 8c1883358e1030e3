// Clients write a register only at its home, and a link only elsewhere.
#include <doctest/doctest.h>

#include "../../support/paxos_world.hpp"

namespace starling::atomic::test {
namespace {

struct HomeWorld : PaxosWorld {
  static constexpr ClusterId here{1}, west{2};

  HomeWorld() {
    set_time(1'700'000'000'000);
    policy.upgrade = ring::newest_release.upgrade;
    policy.sites.consumers = {{"west", west}};
    set_home({1, west});
  }
  void set_home(ring::Home home) {
    policy.sites.homes = {home};
    set_replicas({a, b, c});
    for (const NodeId node : {a, b, c}) announce_ring(node);
  }
  /// Version 0 is a delete.
  wire::AtomicOperation copy(std::uint64_t puller, std::uint64_t version, Duration age = {}) {
    wire::AtomicOperation operation = retry_of(in_session(100 + puller, ++sequence), age);
    operation.kind = Kind::copy;
    operation.value = std::to_string(version);
    operation.version_min = version;
    operation.home = policy.sites.homes.others.stamp();
    return operation;
  }
  static bool is_not_home(const Outcome& outcome) { return !outcome && outcome.error().code == ErrorCode::not_home; }

  std::uint64_t sequence{};
};

TEST_CASE_FIXTURE(HomeWorld, "a copy has its home's version, and refuses clients without a round") {
  CHECK(ask(a, copy(1, 7)).value().applied);
  const std::size_t writes_before = writes;
  const Outcome& refused = ask(d, put("mine"));
  REQUIRE(is_not_home(refused));
  CHECK(refused.error().message.contains("at site west"));
  CHECK(writes == writes_before);
  CHECK(ask(b).value().version == 7);
}

TEST_CASE_FIXTURE(HomeWorld, "a late copy of another puller replaces neither a value nor a delete") {
  CHECK(ask(a, copy(1, 0)).value().applied);
  skip(5s);
  CHECK_FALSE(ask(a, copy(2, 7, 6s)).value().applied);
  CHECK(ask(a, copy(2, 8)).value().applied);
  CHECK_FALSE(ask(a, copy(1, 0)).value().applied);
  CHECK_FALSE(ask(a, copy(1, 7)).value().applied);
  CHECK(ask(a, copy(1, 9)).value().applied);
}

TEST_CASE_FIXTURE(HomeWorld, "a copy is refused after a later one of its puller, or if a delete may have been swept") {
  CHECK_FALSE(ask(a, copy(1, 6, 2min)));
  const auto earlier = copy(1, 7);
  CHECK(ask(a, copy(1, 0)).value().applied);
  CHECK_FALSE(ask(a, earlier));
  CHECK_FALSE(ask(a).value().found());
}

TEST_CASE_FIXTURE(HomeWorld, "a copy of an earlier term is refused") {
  const auto late = copy(1, 7);
  for (const ring::Home home : {ring::Home{2, here}, ring::Home{3, west}}) {
    set_home(home);
    CHECK(is_not_home(ask(a, late)));
  }
}

TEST_CASE_FIXTURE(HomeWorld, "a home that has stopped acknowledges no write, not even the retry of a failed proposal") {
  set_home({1, here});
  strand(a, b, increment(1));
  set_home({1, here, true});
  CHECK(is_not_home(propose(a, b, retry_of(increment(1), 1s))));
}

TEST_CASE_FIXTURE(HomeWorld, "a round that spans the stop of its home does not succeed") {
  set_home({1, here});
  delay<wire::AtomicPromise>(b, c);
  const Outcome& outcome = ask(a, put("late"));
  set_home({1, here, true});
  release();
  run_for(200ms);
  CHECK(is_not_home(outcome));
  CHECK_FALSE(ask(a).value().found());
}

TEST_CASE_FIXTURE(HomeWorld, "a former home passes no lock to a waiter") {
  set_home({1, here});
  ask(a, acquire("holder"));
  ask(a, acquire("waiter", 60'000));
  set_home({2, west});
  skip(31s);
  CHECK_FALSE(ask(a).value().found());
}

}  // namespace
}  // namespace starling::atomic::test
