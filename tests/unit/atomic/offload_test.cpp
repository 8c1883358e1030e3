// A key sheds the receipts of a burst, and still applies no write twice.
#include <doctest/doctest.h>

#include "../../support/paxos_world.hpp"

namespace starling::atomic::test {
namespace {

/// 200 clients have counted once each, half of them in sessions. Then one more has counted four times, without c.
struct BurstWorld : PaxosWorld {
  BurstWorld() {
    skip(2min);
    for (std::uint64_t client = 10; client < 110; ++client) {
      ask(a, in_session(client, 2));
      ask(a, increment(client));
    }
    REQUIRE(register_bytes() > 3000);
    skip(5s);
    for (std::uint64_t sequence = 1; sequence <= 4; ++sequence) propose(a, b, in_session(7, sequence));
  }
  std::size_t register_bytes() { return row(a).siblings.at(0).value.size(); }
  void check_in_doubt(const Outcome& outcome) {
    REQUIRE_FALSE(outcome);
    CHECK(outcome.error().code == ErrorCode::in_doubt);
    CHECK(ask(b).value().value == "204");
  }
};

TEST_CASE_FIXTURE(BurstWorld, "a key is light again soon after a burst") { CHECK(register_bytes() < 150); }

TEST_CASE_FIXTURE(BurstWorld, "offloaded receipts answer retries at a replica that has missed them") {
  CHECK(propose(c, b, retry_of(in_session(10, 2), 6s)).value().value == "1");
  CHECK(propose(c, b, retry_of(increment(10), 6s)).value().value == "2");
  CHECK(propose(c, b, retry_of(in_session(500, 1), 6s)).value().value == "205");
  CHECK(propose(c, b, retry_of(increment(500), 6s)).value().value == "206");
}

TEST_CASE_FIXTURE(BurstWorld, "a late first attempt finds its offloaded receipt") {
  propose(c, b, in_session(7, 5));  // c could use its ballot again
  CHECK(propose(c, b, in_session(10, 2)).value().value == "1");
  CHECK(ask(b).value().value == "205");
}

TEST_CASE_FIXTURE(BurstWorld, "an earlier write of an offloaded session is not applied") {
  check_in_doubt(propose(c, b, in_session(10, 1)));
}

TEST_CASE_FIXTURE(BurstWorld, "offloaded receipts outlive a restart, and leave the disk after their window") {
  restart(b);
  CHECK(propose(c, b, in_session(10, 2)).value().value == "1");
  check_in_doubt(propose(c, b, in_session(11, 1)));
  const auto records = host(b).disk.load_records().value().size();
  skip(11min);
  CHECK(host(b).disk.load_records().value().size() == records - 1);
}

TEST_CASE_FIXTURE(BurstWorld, "a retry is in doubt once a new disk lacks its offloaded receipt") {
  host(b).disk = {};
  restart(b);
  pull(a, b);
  host(b).recovering.clear();
  check_in_doubt(propose(c, b, retry_of(in_session(10, 2), 6s)));
}

TEST_CASE_FIXTURE(BurstWorld, "a retry is in doubt at replicas that were not handed its receipt") {
  set_replicas({d, b, c});
  announce_ring(d);
  pull(a, d);
  check_in_doubt(propose(d, c, retry_of(increment(10), 6s)));
}

TEST_CASE_FIXTURE(BurstWorld, "offloaded receipts move with their key") {
  set_replicas({a, b, c}, {d, b, c});
  host(a).reaches = {a, b, c, d};
  announce_ring(a);
  pull(a, d);
  set_replicas({d, b, c});
  announce_ring(d);
  CHECK(propose(d, c, in_session(10, 2)).value().value == "1");
  CHECK(ask(d).value().value == "204");
}

}  // namespace
}  // namespace starling::atomic::test
