#include "sim/monitors/availability.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "base/request_name.hpp"
#include "sim/dump.hpp"

using namespace starling;
using namespace starling::sim;

namespace {

constexpr Grace grace{};
const Op get{.kind = Op::Kind::get, .strength = Op::Strength::majority};
const Op put{.kind = Op::Kind::put, .strength = Op::Strength::majority};

/// Five healthy nodes, against which invented request failures are judged.
struct Watched {
  explicit Watched(Duration age = grace.settled + 2s) : world({.seed = 1, .hosts = 5}) {
    for (HostIndex host = 0; host < world.hosts(); ++host) {
      Host& machine = world.host(host);
      machine.disk().on_committed = [this, host](const auto& command, const auto& answer) {
        moves.on_committed(host, command, answer, world.now());
      };
      machine.on_started = [this, host](const auto& boot) { moves.on_started(host, boot, world.now()); };
      machine.on_ring_adopted = [this, host] { moves.on_adopted(host, world.now()); };
    }
    conditions.watch();
    world.start_all();
    REQUIRE(world.found());
    for (const NodeId node : replicas_of(world, 0))
      for (HostIndex host = 0; host < world.hosts(); ++host)
        if (world.host(host).id() == node) replicas.push_back(host);
    for (HostIndex host = 0; host < world.hosts(); ++host)
      if (std::ranges::find(replicas, host) == replicas.end()) others.push_back(host);
    pass(age);
  }

  void pass(Duration time) {
    for (const Instant end = world.now() + time; world.now() < end; conditions.poll()) {
      conditions.poll();
      world.run_for(100ms);
    }
  }
  bool accuses(Op op, HostIndex asked, Attempt attempt = {.outcome = Outcome::refused}, Duration took = 1ms) {
    attempt.host = asked;
    attempt.began = world.now() - took;
    attempt.ended = world.now();
    op.attempts.push_back(attempt);
    availability.judge(op, 0);
    return accused() > 0;
  }
  bool accuses_of_atomic(HostIndex asked) {
    const Attempt attempt{.host = asked, .began = world.now() - 1ms, .ended = world.now(), .outcome = Outcome::refused};
    availability.judge(AtomicOp{.attempts = {attempt}}, 0, ring::Key::make("", History::key_name(0))->token);
    return accused() > 0;
  }
  std::size_t accused() { return std::exchange(verdict, {}).take().size(); }
  bool accuses_of_each(Op op) {
    return std::ranges::all_of(replicas, [&](HostIndex host) { return accuses(op, host); }) &&
           std::ranges::all_of(others, [&](HostIndex host) { return accuses(op, host); });
  }

  World world;
  MoveWatch moves;
  Conditions conditions{world, moves};
  Verdict verdict;
  Availability availability{conditions, verdict};
  std::vector<HostIndex> replicas;  ///< of the first key
  std::vector<HostIndex> others;
};

Op of_all(Op op) {
  op.strength = Op::Strength::all;
  return op;
}

}  // namespace

TEST_CASE_FIXTURE(Watched, "where nothing is wrong every request is possible, and in time") {
  CHECK(accuses_of_each(get));
  CHECK(accuses_of_each(of_all(put)));
  CHECK_FALSE(accuses(get, 0, {.outcome = Outcome::done}));
  CHECK(accuses(get, 0, {.outcome = Outcome::done}, grace.answer + 1ms));
}

TEST_CASE_FIXTURE(Watched,
                  "a client that has no time, or a key that has no room for more siblings, is no fault of nodes") {
  Op hasty = get;
  hasty.patience = grace.answer - 1ms;
  CHECK_FALSE(accuses(hasty, 0));
  CHECK_FALSE(accuses(put, 0, {.outcome = Outcome::refused, .words = {}, .error = ErrorCode::too_many_siblings}));
}

TEST_CASE_FIXTURE(Watched, "without one replica a majority is possible, and forwarded once that has been noticed") {
  for (const bool frozen : {false, true}) {
    Host& gone = world.host(replicas[0]);
    frozen ? gone.freeze() : gone.kill();
    pass(100ms);
    CHECK(accuses(get, others[0]));
    CHECK(accuses(put, replicas[1]));
    CHECK_FALSE(accuses(put, others[0]));
    pass(frozen ? grace.hung : grace.mended);
    CHECK(accuses(put, others[0]));
    CHECK_FALSE(accuses(of_all(put), others[0]));
    CHECK_FALSE(accuses(get, replicas[0]));
    world.heal();
    pass(grace.started - 1s);
    CHECK_FALSE(accuses(of_all(get), replicas[1]));
    pass(10s);
    CHECK(accuses_of_each(of_all(get)));
  }
}

TEST_CASE_FIXTURE(Watched, "a hanging disk is known to those that its node's messages reach") {
  world.host(replicas[0]).disk().stall(1h);
  world.ask(replicas[1], port::PutRequest{.key = *ring::Key::make("", History::key_name(0)), .value = "value"});
  pass(grace.suspected + 1s);
  CHECK(accuses(put, others[0]));
  world.network().links().clog(replicas[0], others[0]);
  pass(grace.suspected + 1s);
  CHECK_FALSE(accuses(put, others[0]));
  CHECK(accuses(put, others[1]));
  CHECK(accuses(put, replicas[1]));
  CHECK(accuses(get, others[0]));
  world.host(replicas[0]).freeze();  // gossip spreads that
  pass(grace.suspected + 1s);
  CHECK(accuses(put, others[0]));
}

TEST_CASE("the replicas of a new cluster may wait for a silent member before they vote, as after any start") {
  Watched young(100ms);
  const HostIndex asked = young.replicas[0];
  CHECK(young.accuses_of_atomic(asked));
  young.world.host(young.others[0]).freeze();
  young.pass(100ms);
  CHECK_FALSE(young.accuses_of_atomic(asked));
  CHECK(young.accuses(put, asked));
  young.pass(grace.started);
  CHECK(young.accuses_of_atomic(asked));
}

TEST_CASE_FIXTURE(Watched, "a replica that has lost its votes counts once a majority of the others could admit it") {
  for (const HostIndex host : others) world.host(host).kill();
  Host& restored = world.host(replicas[0]);
  restored.kill();
  restored.disk().announce_restores();
  restored.disk().restore(restored.disk().copy());
  restored.start();
  pass(30s);
  REQUIRE_FALSE(restored.is_admitted());
  CHECK(accuses_of_atomic(replicas[2]));  // the other two replicas are a majority
  world.host(replicas[1]).kill();
  pass(grace.suspected + grace.mended);
  CHECK(accuses(get, replicas[2]));
  CHECK_FALSE(accuses_of_atomic(replicas[2]));
  for (const HostIndex host : {replicas[1], others[0]}) world.host(host).start();
  pass(30s);
  CHECK(restored.is_admitted());
  world.host(replicas[1]).kill();
  pass(grace.suspected + grace.mended);
  CHECK(accuses_of_atomic(replicas[2]));
}

TEST_CASE_FIXTURE(Watched, "behind a cut those can be served who are with a majority") {
  for (HostIndex host = 0; host < world.hosts(); ++host)
    if (host != replicas[0] && host != others[0])
      for (const HostIndex lonely : {replicas[0], others[0]}) world.cut(lonely, host);
  pass(grace.suspected + 1s);
  CHECK(accuses(put, replicas[1]));
  CHECK(accuses(put, others[1]));
  CHECK_FALSE(accuses(put, replicas[0]));
  CHECK_FALSE(accuses(put, others[0]));
  Op weak = get;
  weak.strength = Op::Strength::one;
  CHECK(accuses(weak, others[0]));
}

TEST_CASE_FIXTURE(Watched, "one slow disk, a wrong clock and lost datagrams excuse no majority, a slow network does") {
  world.host(replicas[2]).disk().speed().slow_per_mille = 1;
  world.host(replicas[1]).clock().jump(1h);
  world.network().weather().loss_per_mille = 1;
  pass(30s);
  CHECK(accuses(get, replicas[0]));
  CHECK(accuses(put, replicas[1]));
  CHECK_FALSE(accuses(of_all(get), replicas[0]));
  world.network().weather().delay_min = 100ms;
  pass(30s);
  CHECK_FALSE(accuses(get, replicas[0]));
}

TEST_CASE_FIXTURE(Watched, "a retry may wait for a slow replica only if its quorum could not decide") {
  Op retry = put;
  retry.attempts = {{.outcome = Outcome::in_doubt}};
  const auto accuses_of_delay = [&](const Op& op) { return accuses(op, replicas[0], {.outcome = Outcome::done}, 2s); };
  const auto send_forgotten_retry = [&] {
    port::PutRequest request{.key = *ring::Key::make("", History::key_name(0)), .value = "value"};
    request.request_id = single_write | 1;
    request.retry_age_ms = 1h / 1ms;
    world.ask(replicas[0], request);
    pass(100ms);
  };
  send_forgotten_retry();
  CHECK(accuses_of_delay(retry));
  world.host(replicas[2]).disk().speed().slow_per_mille = 1;
  pass(5s);
  CHECK(accuses_of_delay(retry));
  send_forgotten_retry();
  CHECK_FALSE(accuses_of_delay(retry));
  CHECK(accuses_of_delay(put));
}

TEST_CASE_FIXTURE(Watched, "nodes that have moved find each other") {
  const auto move = [this](HostIndex host) {
    Address elsewhere = world.host(host).peer();
    elsewhere.port = 5000;
    world.host(host).kill();
    world.host(host).move_to(elsewhere);
    world.host(host).start();
    pass(20s);
  };
  move(replicas[0]);
  CHECK(accuses(of_all(put), replicas[1]));
  move(replicas[1]);
  CHECK(accuses(of_all(put), replicas[1]));
}

TEST_CASE_FIXTURE(Watched, "a full disk is read, others are written, and its node runs") {
  world.host(replicas[2]).disk().ail(Ailment::full);
  pass(30s);
  CHECK(accuses(of_all(get), replicas[0]));
  CHECK_FALSE(accuses(put, replicas[2]));
  CHECK(accuses(put, replicas[0]));
  CHECK(accuses(put, others[0]));
  CHECK_FALSE(accuses(of_all(put), replicas[0]));

  Host& node = world.host(replicas[2]);
  node.kill();
  node.start();
  REQUIRE(node.up());
  availability.poll(world);
  CHECK(accused() == 0);
}

TEST_CASE_FIXTURE(Watched, "a node that has left serves until it ends, and may end at any time") {
  const HostIndex leaver = others[0];
  world.host(replicas[2]).kill();
  pass(grace.suspected);
  for (std::size_t key = 0; key < 50; ++key)
    world.ask(leaver, port::PutRequest{.key = *ring::Key::make("", History::key_name(key)), .value = "value"});
  const Address address = World::address_of(leaver);
  const port::NodeName name{.words = to_string(address), .address = address};
  world.ask(replicas[0], port::ChangeRequest{.kind = port::ChangeRequest::Kind::leave, .nodes = {name}, .timeout = {}});
  const auto has_left = [&] { return moves.ring_of(leaver)->find(world.host(leaver).id()) == nullptr; };
  REQUIRE(world.run_until(has_left, 30s));
  world.host(others[1]).kill();  // blocks part of the handover
  pass(grace.suspected + 1s);
  REQUIRE(world.host(leaver).ready());
  CHECK(accuses(get, leaver));
  CHECK_FALSE(accuses(get, leaver, {.outcome = Outcome::refused, .words = {}, .error = ErrorCode::not_ready}));
  CHECK(accuses(get, replicas[0], {.outcome = Outcome::refused, .words = {}, .error = ErrorCode::not_ready}));
}

TEST_CASE_FIXTURE(Watched, "a node that ends is accused where its disk works") {
  Host& node = world.host(0);
  node.disk().ail(Ailment::failing_writes);
  pass(2s);
  for (std::size_t key = 0; key < 10; ++key)
    world.ask(0, port::PutRequest{.key = *ring::Key::make("", History::key_name(key)), .value = "value"});
  REQUIRE(node.halted());
  availability.poll(world);
  CHECK(accused() == 0);
  node.disk().ail(Ailment::none);
  node.start();
  pass(10s);
  availability.poll(world);
  node.receive(port::StorageAnswered{{port::Room::node, 0}, fail(ErrorCode::storage_failed, "for no reason")});
  availability.poll(world);
  CHECK(accused() == 1);
}

TEST_CASE_FIXTURE(Watched, "a node that was frozen when its disk failed may end after both are over") {
  Host& node = world.host(0);
  node.disk().ail(Ailment::failing_writes);
  node.freeze();
  node.receive(port::StorageAnswered{{port::Room::node, 0}, fail(ErrorCode::storage_failed, "a fault")});
  node.disk().ail(Ailment::none);
  pass(5s);
  node.thaw();
  world.run_for(10ms);
  REQUIRE(node.halted());
  availability.poll(world);
  CHECK(accused() == 0);
}
