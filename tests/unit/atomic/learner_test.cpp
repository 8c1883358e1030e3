// Reads without a round. The histories for the learner's planted bugs are in paxos_histories.cpp.
#include <doctest/doctest.h>

#include "../../support/paxos_world.hpp"

namespace starling::atomic::test {
namespace {

TEST_CASE_FIXTURE(PaxosWorld, "the learner and the proposer give the same answers") {
  SUBCASE("no row") {}
  SUBCASE("a value") { ask(a, put("x")); }
  SUBCASE("a large value") { ask(a, put(Bytes(100'000, 'x'))); }
  SUBCASE("a lock with a deadline and a waiter") {
    for (const char* owner : {"holder", "waiter"}) ask(a, acquire(owner));
  }
  SUBCASE("a deleted key") {
    for (const auto& write : {put("x"), removal()}) ask(a, write);
    SUBCASE("with its receipts") {}
    SUBCASE("swept") { sweep(a, {b, c}); }
  }
  SUBCASE("an item") {
    key = ring::Key::make_item("bucket", "collection", "key")->atomic_item();
    ask(a, put("x"));
  }
  SUBCASE("a register of 0.4.0") {
    set_upgraded(false);
    ask(a, increment(1));
    set_upgraded(true);
  }
  SUBCASE("a moving partition") {
    ask(a, put("x"));
    set_replicas({a, b, c}, {a, b, d});
  }
  wire::AtomicOperation watched = query({"get", "key"});
  watched.if_version = 1;
  const std::vector<wire::AtomicOperation> operations{
      {}, {.wants_receipts = true}, query({"get", "key"}), query({"pttl", "key"}), query({"llen", "key"}), watched};
  for (const auto& [node, peer] : {std::pair(a, b), std::pair(b, a)})
    for (const auto& operation : operations) {
      prepares = 0;
      host(node).peers_speak = wire::newest_version;
      const auto learned = propose(node, peer, operation).value();
      CHECK(prepares == 0);
      host(node).peers_speak = ring::since("0.5.0").protocol;
      CHECK(propose(node, peer, operation).value() == learned);
      CHECK(prepares == 1);
      CHECK(host(node).service->idle());
    }
}

TEST_CASE_FIXTURE(PaxosWorld, "a query reads two rows, and its repetition none") {
  ask(a, put("x"));
  reads = messages = 0;
  const auto first = ask(b, query({"get", "key"})).value();
  CHECK(ask_again(b, query({"get", "key"}), first).value() == wire::AtomicResult{.digest = first.digest});
  CHECK(reads == 2);
  CHECK(messages == 4);
}

TEST_CASE_FIXTURE(PaxosWorld, "the reads of a busy key share their rows") {
  ask(a, put("x"));
  reads = 0;
  host(a).reads_stalled = true;
  for (int i = 0; i < 100; ++i) ask(a);
  release();
  CHECK(host(a).service->idle());
  CHECK(reads == 3 * 2);
}

TEST_CASE_FIXTURE(PaxosWorld, "a peer that does not confirm delays only one read") {
  ask(a, put("x"));
  host(b).reads_stalled = true;
  const Outcome& first = ask(a);
  SUBCASE("silent") { run_for(30ms); }
  SUBCASE("lost") { disconnect(a, b); }
  CHECK(first.value().value == "x");
  prepares = 0;
  CHECK(ask(a).value().value == "x");
  CHECK(prepares == 0);
}

TEST_CASE_FIXTURE(PaxosWorld, "reads stop falling back when all peers are slow") {
  ask(a, put("x"));
  for (int i = 0; i < 20; ++i) {
    prepares = 0;
    delay<wire::AtomicConfirmed>(b, c);
    ask(a);
    run_for(80ms);
    release();
  }
  CHECK(prepares == 0);
}

TEST_CASE_FIXTURE(PaxosWorld, "a read leaves a replica whose disk hangs") {
  ask(a, put("x"));
  host(a).reads_stalled = true;
  const Outcome& first = ask(d);
  run_for(350ms);
  CHECK(first.value().value == "x");
  run_for(6s);
  CHECK(ask(d).value().value == "x");
}

TEST_CASE_FIXTURE(PaxosWorld, "a peer finds its row lost or damaged, and does not confirm it") {
  for (const char* value : {"old", "x"}) ask(a, put(value));
  REQUIRE(propose(c, b).value().value == "x");
  storage::Engine& disk = host(b).disk;
  SUBCASE("lost") { REQUIRE((disk.begin() && disk.erase(key) && disk.commit())); }
  SUBCASE("damaged") { REQUIRE((disk.begin() && disk.update(key, "damaged") && disk.commit())); }
  prepares = 0;
  propose(c, b);
  CHECK(prepares > 0);
}

TEST_CASE_FIXTURE(PaxosWorld, "a replica that has found its row lost or damaged does not confirm a repeated query") {
  for (const char* value : {"old", "x"}) ask(a, put(value));
  const auto first = propose(c, b, query({"get", "key"})).value();
  storage::Engine& disk = host(b).disk;
  SUBCASE("lost") { REQUIRE((disk.begin() && disk.erase(key) && disk.commit())); }
  SUBCASE("damaged") { REQUIRE((disk.begin() && disk.update(key, "damaged") && disk.commit())); }
  (void)execute(b, storage::Get{{}, key});
  prepares = 0;
  host(c).reaches = {b};
  ask_again(c, query({"get", "key"}), first);
  CHECK(prepares > 0);
}

}  // namespace
}  // namespace starling::atomic::test
