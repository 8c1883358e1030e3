#include <doctest/doctest.h>

#include <algorithm>

#include "../../support/paxos_world.hpp"

namespace starling::atomic::test {
namespace {

bool is_waiting(const Outcome& outcome) { return !outcome && outcome.error().code == ErrorCode::connection_lost; }

TEST_CASE_FIXTURE(PaxosWorld, "a watch ends with each change of the version, and at once if it has missed one") {
  std::uint64_t version = 0;
  for (const auto& write : {put("1"), increment(), removal()}) {
    const Outcome& watched = watch(d, version);
    ask(b, {.kind = Kind::put, .if_version = 1});
    REQUIRE(is_waiting(watched));
    const std::uint64_t next = ask(b, write).value().version;
    CHECK(watched.value().version == next);
    CHECK(watch(c, std::exchange(version, next)).value().version == next);
  }
}

TEST_CASE_FIXTURE(PaxosWorld, "an idle watch sends nothing, and returns the unchanged state at its timeout") {
  const Outcome& watched = watch(d, ask(a, put("x")).value().version);
  messages = 0;
  run_for(4900ms);
  CHECK(messages == 0);
  CHECK(is_waiting(watched));
  run_for(200ms);
  CHECK(watched.value().value == "x");
}

TEST_CASE_FIXTURE(PaxosWorld, "a watch ends when the value expires") {
  const Outcome& watched = watch(d, ask(a, {.kind = Kind::put, .ttl_ms = 1000}).value().version);
  skip(1s);
  CHECK_FALSE(watched.value().found());
}

TEST_CASE_FIXTURE(PaxosWorld, "a watch subscribes again after its replicas have restarted or changed") {
  const Outcome& watched = watch(d, 0);
  SUBCASE("restarted") {
    for (const NodeId node : {a, b, c}) restart(node);
    act(d, [](Service& service, auto& view, auto& out) { service.on_connected(a, view, out); });
    run_for(10ms);
  }
  SUBCASE("changed") {
    set_replicas({c});
    announce_ring(d);
  }
  ask(c, put("x"));
  CHECK(watched.value().value == "x");
}

TEST_CASE_FIXTURE(PaxosWorld, "a watch fails at a node that stops or loses its majority") {
  const Outcome& isolated = watch(a, 0);
  const Outcome& stopped = watch(d, 0);
  disconnect(a, b);
  CHECK(is_waiting(isolated));
  act(d, &Service::on_stop);
  disconnect(a, c);
  CHECK(isolated.error().code == ErrorCode::unavailable);
  CHECK(stopped.error().code == ErrorCode::not_ready);
}

TEST_CASE_FIXTURE(PaxosWorld, "the watches of a large value are answered a few at a time") {
  std::vector<const Outcome*> all(40);
  for (auto& watched : all) watched = &watch(a, 0);
  const auto waiting = [&] { return std::ranges::count_if(all, [](const Outcome* one) { return !*one; }); };
  ask(a, put(Bytes(wire::atomic_value_bytes_max, 'x')));
  CHECK(waiting() > 0);
  run_for(200ms);
  CHECK(waiting() == 0);
}

}  // namespace
}  // namespace starling::atomic::test
