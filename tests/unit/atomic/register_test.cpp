#include <doctest/doctest.h>

#include "../../support/paxos_world.hpp"
#include "atomic/ceiling.hpp"
#include "atomic/operations.hpp"
#include "atomic/retired_receipts.hpp"

namespace starling::atomic::test {
namespace {

wire::AtomicResult apply_at(std::uint64_t ms, Register& state, const Operation& operation) {
  const ClusterTime time{WallTime{ms}, WallTime{ms}};
  expire(state, time, 0);
  const auto receipt = change(state, operation, time, 0);
  return result_of(state, operation, receipt ? &*receipt : nullptr, time);
}

TEST_CASE("a register is decoded whole or not at all") {
  Register state{{Epoch{3}, 900}, 7, "value", 1234};
  state.receipts.add({UINT64_MAX, 6, std::to_string(INT64_MIN)});
  SUBCASE("format 1") { state.retiring = 1; }
  SUBCASE("format 2") {
    state.receipts.add({2, 7, "reply", 8, 9, 10});
    state.queue = {{"next", 5}};
  }
  causal::Object row{.siblings = {to_sibling(state)}};
  CHECK(top_of(row).value() == state);
  for (Bytes bytes(row.siblings[0].value); !bytes.empty();) {
    bytes.pop_back();
    row.siblings[0].value = bytes;
    CHECK_FALSE(top_of(row));
  }
}

TEST_CASE("stored ceilings and pages of receipts keep their meaning") {
  CHECK(Ceiling("\x01\xc0\x84\x3d").durable() == 1'000'000);
  // Format 2, saved at 9 ms, a loss at 5 ms, page 1, one receipt: partition 3, the fingerprint, version 7, counter 6.
  const RetiredReceipts retired(
      {{"atomic_receipts.1", "\x02\x09\x05\x01\x01\x03\x01\x02\x03\x04\x05\x06\x07\x08\x07\x06"}}, {});
  const wire::AtomicReceipt receipt{0x0807060504030201, 7, 6};
  REQUIRE(retired.find(receipt.fingerprint) != nullptr);
  CHECK(*retired.find(receipt.fingerprint) == receipt);
  const auto ring = ring::Ring::make({1}, {1}, 1, {{.id = a}}, {{a}}).value();
  const PaxosWorld::Host peers;
  CHECK(retired.remembered_ms({}, {.ring = ring, .peers = peers, .time = {.earliest = {20}}}) == 15);
}

TEST_CASE("an add leaves other values and overflows alone") {
  for (const char* value : {"", "x", "1 ", "007", "-0", "+1", "9223372036854775807", "9223372036854775808"}) {
    Register state{.version = 1, .value = value};
    CHECK(apply_at(0, state, increment()) == wire::AtomicResult{.version = 1, .value = value});
  }
  Register state{.version = 1, .value = "-9223372036854775808"};
  CHECK(apply_at(0, state, increment()).value == "-9223372036854775807");
}

TEST_CASE("a counter's time to live starts when it is created") {
  Register state;
  const Operation add{.kind = Kind::add, .addend = 2, .ttl_ms = 100};
  CHECK(apply_at(1000, state, add).ttl_ms == 100);
  CHECK(apply_at(1060, state, add) == wire::AtomicResult{true, 2, "4", 40, 1100, 1060});
  CHECK(apply_at(1100, state, add) == wire::AtomicResult{true, 3, "2", 100, 1200, 1100});
}

TEST_CASE("put and touch set, keep or clear the deadline") {
  Register state;
  CHECK_FALSE(apply_at(0, state, {.kind = Kind::touch, .ttl_ms = 5}).applied);
  CHECK(apply_at(0, state, {.kind = Kind::put, .ttl_ms = 5, .expires = 50}).expires == 50);
  CHECK(apply_at(1, state, {.kind = Kind::put, .value = "v", .keep_ttl = true}).expires == 50);
  CHECK(apply_at(2, state, {.kind = Kind::touch, .ttl_ms = 5}) == wire::AtomicResult{true, 3, "v", 5, 7, 2});
  CHECK(apply_at(3, state, put("w")).expires == 0);
  CHECK(apply_at(4, state, removal()).applied);
  CHECK_FALSE(apply_at(5, state, {.kind = Kind::put, .if_version = 4}).applied);
  CHECK(apply_at(5, state, {.kind = Kind::put, .keep_ttl = true}).expires == 0);
}

TEST_CASE("waiters get the key in order of arrival, unless they have withdrawn or stopped renewing") {
  Register state;
  const std::uint64_t version = apply_at(0, state, acquire("holder")).version;
  for (const char* owner : {"dead", "first", "cancelled", "holder", "second"})
    CHECK(apply_at(1, state, acquire(owner)).version == version);
  for (const char* owner : {"second", "cancelled", "first"}) apply_at(9000, state, acquire(owner));
  CHECK_FALSE(apply_at(9000, state, release_of("cancelled")).applied);
  CHECK(apply_at(11'000, state, release_of("holder")).applied);
  CHECK(apply_at(11'000, state, acquire("second")) ==
        wire::AtomicResult{false, version + 1, "first", 8000, 19'000, 11'000});
  CHECK(apply_at(19'000, state, {}).value == "second");
  CHECK_FALSE(apply_at(21'000, state, {}).found());
}

TEST_CASE("a lock of 0.4.0, which polls, gets its turn among the waiters") {
  Register state;
  apply_at(0, state, acquire("holder"));
  apply_at(1, state, acquire("first"));
  apply_at(2, state, acquire("poller", 0));
  apply_at(3, state, acquire("second"));
  apply_at(4, state, release_of("holder"));
  apply_at(5, state, release_of("first"));
  CHECK(apply_at(6, state, acquire("poller", 0)).value == "poller");
}

TEST_CASE("a withdrawal that overtakes its lock's attempt makes that attempt too old") {
  Register state;
  Operation withdrawal = release_of("cancelled");
  withdrawal.session = 9;
  withdrawal.sequence = 2;
  CHECK(changes(state, withdrawal));
  CHECK_FALSE(apply_at(0, state, withdrawal).applied);
  CHECK(state.receipts.last_sequence(9) == 2);
  CHECK_FALSE(changes(state, withdrawal));
}

TEST_CASE("a full queue takes no further waiter until a place has expired") {
  Register state;
  for (int i = 0; i <= 1024; ++i) apply_at(0, state, acquire(std::to_string(i)));
  CHECK(overflows_queue(state, acquire("late"), {}));
  CHECK_FALSE(overflows_queue(state, acquire("5"), {}));
  CHECK_FALSE(overflows_queue(state, acquire("late"), {.earliest = {10'000}}));
}

}  // namespace
}  // namespace starling::atomic::test
