// A retry whose receipt the replicas may have lost is in doubt, and is never applied again.
#include <doctest/doctest.h>

#include <string>

#include "../../support/paxos_world.hpp"
#include "atomic/register.hpp"

namespace starling::atomic::test {
namespace {

struct RetryWorld : PaxosWorld {
  RetryWorld() { skip(1h); }

  void count_to(std::uint64_t last) {
    host(a).disk_stalled = last - counted > 1000;  // so that they share rounds
    while (counted < last) ask(a, increment(++counted));
    release();
  }
  /// Retries the first write, and then one that began after the loss and never arrived.
  void check_retries(NodeId proposer, NodeId peer) {
    skip(1min);
    const Outcome& old = propose(proposer, peer, retry_of(increment(1), 1h));
    REQUIRE_FALSE(old);
    CHECK(old.error().code == ErrorCode::in_doubt);
    CHECK(propose(proposer, peer, retry_of(increment(counted + 1), 30s)).value().value == std::to_string(counted + 1));
  }

  std::uint64_t counted{};
};

TEST_CASE_FIXTURE(RetryWorld, "a retry of any age is exact while nothing is forgotten") {
  count_to(40);
  for (const NodeId node : {a, b, c}) restart(node);
  CHECK(ask(a, retry_of(increment(1), 1h)).value().value == "1");
  CHECK(ask(a, retry_of(increment(41), 1h)).value().value == "41");
}

TEST_CASE_FIXTURE(RetryWorld, "a retry is in doubt after its receipt has expired") {
  count_to(40);
  skip(10min);
  check_retries(a, b);
  CHECK(ask(a, retry_of(increment(40), 1h)).value().value == "40");
  const wire::AtomicOperation swap{.kind = Kind::put, .if_version = ask(a).value().version, .request_id = 99};
  CHECK(ask(a, retry_of(swap, 1h)).value().applied);
}

TEST_CASE_FIXTURE(RetryWorld, "a retry is in doubt after a restart that follows more writes than the disk remembers") {
  count_to(10'000);
  for (const NodeId node : {a, b, c}) restart(node, {});
  check_retries(a, b);
}

TEST_CASE_FIXTURE(RetryWorld, "a retry is in doubt after two disks were replaced, also past a restart") {
  count_to(40);
  for (const NodeId node : {b, c}) {
    host(node).disk = {};
    restart(node);
    pull(a, node);
    host(node).recovering.clear();
  }
  for (const NodeId node : {a, b, c}) restart(node, {});
  check_retries(b, c);
}

TEST_CASE_FIXTURE(RetryWorld, "a retry is in doubt at a new replica and one that missed the write") {
  while (counted < 40) propose(a, b, increment(++counted));
  set_replicas({a, b, c}, {d, b, c});
  host(d).reaches = {};
  announce_ring(d);
  pull(a, d);
  set_replicas({d, b, c});
  for (const NodeId node : {a, b, c, d}) restart(node, {});
  check_retries(d, c);
}

TEST_CASE_FIXTURE(RetryWorld, "a new replica ends the doubt by copying the receipts of the old ones") {
  while (counted < 40) propose(a, b, increment(++counted));
  set_replicas({a, b, c}, {d, b, c});
  delay<wire::AtomicSyncReply>(a, b);
  announce_ring(d);
  pull(a, d);
  set_replicas({d, b, c});
  CHECK(propose(d, c, retry_of(increment(41), 1min)).error().code == ErrorCode::in_doubt);
  release();
  CHECK(propose(d, c, retry_of(increment(41), 1min)).value().value == "41");
  CHECK(propose(d, c, retry_of(increment(1), 1min)).value().value == "1");
}

TEST_CASE_FIXTURE(RetryWorld, "the receipts of a majority of the old replicas are enough") {
  while (counted < 40) propose(a, b, increment(++counted));
  set_replicas({a, b, c}, {d, b, c});
  delay<wire::AtomicSyncReply>(a);
  announce_ring(d);
  pull(b, d);
  set_replicas({d, b, c});
  CHECK(propose(d, c, retry_of(increment(41), 1min)).value().value == "41");
  CHECK(propose(d, c, retry_of(increment(1), 1min)).value().value == "1");
}

TEST_CASE_FIXTURE(RetryWorld, "a node that starts during its join knows that it lacks receipts") {
  while (counted < 40) propose(a, b, increment(++counted));
  set_replicas({a, b, c}, {d, b, c});
  delay<wire::AtomicSyncReply>(a, b);
  restart(d, {});
  pull(a, d);
  set_replicas({d, b, c});
  announce_ring(d);
  check_retries(d, c);
}

TEST_CASE_FIXTURE(RetryWorld, "a replica that gains one partition still vouches for its others") {
  move_other_partition({d, b, c}, {a, b, c});
  delay<wire::AtomicSyncReply>(c, d);
  announce_ring(a);
  CHECK(propose(a, b, retry_of(increment(1), 1min)).value().value == "1");
}

TEST_CASE_FIXTURE(RetryWorld, "a new replica does not vouch for receipts that the old ones had lost") {
  count_to(40);
  skip(11min);
  set_replicas({a, b, c}, {d, b, c});
  announce_ring(d);
  pull(a, d);
  set_replicas({d, b}, {d});
  announce_ring(d);
  set_replicas({d});
  check_retries(d, d);
}

TEST_CASE_FIXTURE(RetryWorld, "a retry is exact after the cluster has shrunk to a replica that missed the write") {
  while (counted < 40) propose(a, b, increment(++counted));
  set_replicas({a, b, c}, {a, c});
  announce_ring(c);
  pull(a, c);
  set_replicas({a, c}, {c});
  announce_ring(c);
  set_replicas({c});
  CHECK(ask(c, retry_of(increment(1), 1min)).value().value == "1");
}

TEST_CASE_FIXTURE(RetryWorld, "a new replica vouches only from the time when the old ones certainly knew of it") {
  set_replicas({a, b, c}, {d, b, c});
  delay<wire::AtomicSyncReply>(a, b);
  announce_ring(d);
  skip(1min);  // a and b could still be writing by the old ring
  set_replicas({d, b, c});
  SUBCASE("while it runs") { announce_ring(d); }
  SUBCASE("after a restart") { restart(d, {}); }
  skip(10s);
  CHECK_FALSE(propose(d, c, retry_of(increment(1), 30s)));
  CHECK(propose(d, c, retry_of(increment(2), 5s)));
}

TEST_CASE_FIXTURE(RetryWorld, "a new replica saves its gap again after a failure") {
  while (counted < 40) propose(a, b, increment(++counted));
  set_replicas({a, b, c}, {d, b, c});
  host(d).records_fail = true;
  announce_ring(d);
  host(d).records_fail = false;
  pull(a, d);
  set_replicas({d, b, c});
  for (const NodeId node : {c, d}) restart(node, {});
  check_retries(d, c);
}

TEST_CASE_FIXTURE(RetryWorld, "receipts stay in the row while a replica cannot store them") {
  propose(a, b, increment(++counted));
  host(b).records_fail = true;
  while (counted < 40) propose(a, b, increment(++counted));
  host(b).records_fail = false;
  restart(b, {});
  CHECK(propose(b, c, retry_of(increment(1), 1min)).value().value == "1");
}

TEST_CASE_FIXTURE(RetryWorld, "receipts leave the row of a key that is seldom written") {
  for (; counted < 100; skip(1h)) REQUIRE(ask(a, increment(++counted)));
  CHECK(top_of(row(a)).value().receipts.size() <= 33);
}

TEST_CASE_FIXTURE(RetryWorld, "a row is not swept while a replica cannot store its receipts") {
  count_to(1);
  ask(a, removal());
  SUBCASE("the proposer") { host(a).records_fail = true; }
  SUBCASE("an acceptor") { host(b).records_fail = true; }
  sweep(a, {b, c});
  CHECK(row(a).live());
  for (const NodeId node : {a, b}) host(node).records_fail = false;
  sweep(a, {b, c});
  CHECK_FALSE(row(a).live());
}

TEST_CASE_FIXTURE(RetryWorld, "a retry age without a request id is refused") {
  CHECK(ask(a, retry_of(increment(), 1s)).error().code == ErrorCode::invalid);
}

}  // namespace
}  // namespace starling::atomic::test
