#include "support/healing_world.hpp"

namespace starling::repair_tests {

using namespace repair;
using namespace test;

namespace {

const Config hourly{.interval = 1h, .scrub_period = 4h};  // for four partitions

std::vector<PartitionId> in_turn(std::size_t rounds) {
  std::vector<PartitionId> partitions;
  for (; rounds > 0; --rounds)
    for (std::uint16_t i = 0; i < 4; ++i) partitions.push_back(PartitionId{i});
  return partitions;
}

}  // namespace

TEST_CASE("each partition is read again within the period") {
  HealingWorld world(hourly);
  world.start();
  world.pass(7h + 30min);
  CHECK(world.trees_dropped[a] == in_turn(2));
}

TEST_CASE("a node that is restarted often reads all its partitions too") {
  HealingWorld world(hourly);
  world.start();
  for (int life = 1; life < 8; ++life) {
    world.pass(1min);
    world.restart(a);
  }
  world.pass(1min);
  CHECK(world.trees_dropped[a] == in_turn(2));
}

TEST_CASE("an operator's order has replicas compared at once, and once more when things have settled") {
  HealingWorld world(hourly);
  world.start();
  world.pass(1min);
  const auto looks = [&] { return world.at(a).notices[port::NoticeKind::repair_looked]; };
  const auto before = looks();
  world.act(a, [&](Replica& replica, port::Outbox& out) { replica.repair.on_order({}, world.view(), out); });
  world.settle();
  CHECK(looks() == before + 2);
  world.pass(hourly.settle);
  CHECK(looks() == before + 4);
  world.pass(1min);
  CHECK(looks() == before + 4);
}

TEST_CASE("shorter periods count at once for nodes that run") {
  HealingWorld world(hourly);
  world.start();
  world.pass(1min);
  world.put(a, 1);  // nobody has a hint of it
  world.pass(2min);
  CHECK(world.rows(b) == 0);
  const std::size_t read_before = world.trees_dropped[a].size();

  for (const NodeId id : {a, b, c})
    world.act(id, [&](Replica& replica, port::Outbox& out) {
      replica.repair.take_over(1min, 1'000'000, 4min);
      replica.repair.keep_to_periods(world.view(), out);
    });
  world.pass(2min);
  CHECK(world.rows(b) == 1);
  world.pass(3min);
  CHECK(world.trees_dropped[a].size() >= read_before + 4);
}

}  // namespace starling::repair_tests
