#include "support/healing_world.hpp"

namespace starling::repair_tests {

using namespace repair;
using namespace test;

TEST_CASE("tombstones go when all other replicas have seen them") {
  HealingWorld world(quick);
  for (int key = 0; key < 20; ++key) world.put_everywhere(key);
  for (int key = 0; key < 10; ++key) world.put_everywhere(key, true);
  world.start();
  CHECK(world.rows(a) == 20);
  world.pass(20s);
  for (const NodeId id : {a, b, c}) CHECK(world.rows(id) == 10);
  CHECK(world.at(a).repair.status(world.view()).waiting.empty());
}

TEST_CASE("tombstones wait for a replica that cannot be asked, and the status says for which") {
  HealingWorld world(quick);
  for (int key = 0; key < 10; ++key) world.put_everywhere(key, true);
  world.down.insert(c);
  world.start();
  world.pass(1h);
  CHECK(world.rows(a) == 10);
  const Status status = world.at(a).repair.status(world.view());
  REQUIRE_FALSE(status.waiting.empty());
  std::uint64_t rows = 0;
  for (const auto& waiting : status.waiting) {
    CHECK(waiting.for_whom == std::vector{c});
    rows += waiting.rows;
  }
  CHECK(rows == 10);
  world.down.clear();
  world.pass(1min);
  for (const NodeId id : {a, b, c}) CHECK(world.rows(id) == 0);
}

TEST_CASE("what a replica said before its connection broke proves nothing any more") {
  HealingWorld world(quick);
  for (int key = 0; key < 10; ++key) world.put_everywhere(key);
  world.start();
  world.pass(20s);
  for (int key = 0; key < 10; ++key) world.put_everywhere(key, true);
  world.act(a, [&](Replica& replica, port::Outbox&) { replica.on_peer_lost(c); });
  world.down.insert(c);
  world.pass(1h);
  CHECK(world.rows(a) == 10);
}

TEST_CASE("the status names a replica that answers but has not received the deletes") {
  HealingWorld world({.interval = 10s, .settle = 1h});
  for (int key = 0; key < 10; ++key) world.merge(b, key, world.put(a, key, true));
  world.start();
  world.pass(20s);
  world.act(a, [&](Replica& replica, port::Outbox& out) {
    replica.repair.on_order(world.ring.partitions_of(a), world.view(), out);
  });
  world.settle();
  world.pass(20s);
  REQUIRE(world.rows(c) == 0);
  const Status status = world.at(a).repair.status(world.view());
  REQUIRE(std::ranges::any_of(status.pairs, &Status::Pair::differs));  // so c has answered
  REQUIRE_FALSE(status.waiting.empty());
  for (const auto& waiting : status.waiting) CHECK(waiting.for_whom == std::vector{c});
}

TEST_CASE("the status omits the tombstones of partitions that were handed over") {
  HealingWorld world(quick);
  for (int key = 0; key < 10; ++key) world.put_everywhere(key, true);
  world.down.insert(c);
  world.start();
  world.pass(20s);
  REQUIRE_FALSE(world.at(a).repair.status(world.view()).waiting.empty());
  const ring::Assignment without_a(4, {b, c});
  world.ring = ring::Ring::make({9}, {6}, 2, {{.id = a}, {.id = b}, {.id = c}}, without_a).value();
  world.act(a, [&](Replica& replica, port::Outbox& out) { replica.on_ring(world.view(), out); });
  CHECK(world.at(a).repair.status(world.view()).waiting.empty());
}

}  // namespace starling::repair_tests
