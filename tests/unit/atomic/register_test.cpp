#include <doctest/doctest.h>

#include "../../support/paxos_world.hpp"
#include "atomic/ceiling.hpp"
#include "atomic/operations.hpp"
#include "atomic/receipt_log.hpp"

namespace starling::atomic::test {
namespace {

wire::AtomicResult apply_at(std::uint64_t ms, Register& state, const Operation& operation) {
  return atomic::apply(state, operation, state.receipts.size() + 1, {}, {WallTime{ms}, WallTime{ms}});
}

TEST_CASE("a register is decoded whole or not at all") {
  const Register state{{Epoch{3}, 900}, 7, "value", 1234, {{UINT64_MAX, 6, INT64_MIN}, {2, 7, 0}}, 1};
  causal::Object row{.siblings = {to_sibling(state)}};
  CHECK(top_of(row).value() == state);
  for (Bytes& bytes = row.siblings[0].value; !bytes.empty();) {
    bytes.pop_back();
    CHECK_FALSE(top_of(row));
  }
}

TEST_CASE("stored ceilings and pages of receipts keep their meaning") {
  CHECK(Ceiling("\x01\xc0\x84\x3d").durable() == 1'000'000);
  // Format 2, saved at 9 ms, a loss at 5 ms, page 1, one receipt: partition 3, the fingerprint, version 7, counter 6.
  ReceiptCache cache;
  ReceiptLog log({{"atomic_receipts.1", "\x02\x09\x05\x01\x01\x03\x01\x02\x03\x04\x05\x06\x07\x08\x07\x06"}}, cache);
  log.restore({});
  const Receipt receipt{0x0807060504030201, 7, 6};
  REQUIRE(cache.all_stored({&receipt, 1}));
  CHECK(*cache.find(receipt.fingerprint) == receipt);
  CHECK(log.ms_since_loss({.earliest = {20}}) == 15);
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

TEST_CASE("a key deleted while the clock was ahead is swept soon after its next use") {
  Register state{.value = "x"};
  apply_at(1'000'000'000, state, removal());
  apply_at(1000, state, removal());
  CHECK(state.expires < 10'000);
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

TEST_CASE("the receipt cache forgets the oldest, by count and by age") {
  ReceiptCache cache(10);
  for (std::uint64_t i = 1; i <= 100; ++i) cache.add({}, {i * 3, i}, Instant{1s * i});
  for (std::uint64_t i = 1; i <= 100; ++i) CHECK((cache.find(i * 3) != nullptr) == (i > 90));
  CHECK(cache.remembered_ms(Instant{100s}) == 10'000);
  cache.expire(Instant{96s} + ReceiptCache::lifetime);
  CHECK(cache.find(95 * 3) == nullptr);
  CHECK(cache.find(96 * 3)->version == 96);
}

}  // namespace
}  // namespace starling::atomic::test
