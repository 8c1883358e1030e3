// Writes over links that are narrow or that fail, and what the status says about lag and layout.
#include <algorithm>

#include "changing.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {
namespace {

port::StatusReply status_at(World& world, HostIndex host) {
  return std::get<port::StatusReply>(world.ask(host, port::StatusRequest{}).value());
}

bool warns_of(World& world, HostIndex host, std::string_view words) {
  const port::StatusReply status = status_at(world, host);
  return std::ranges::any_of(status.warnings, [&](const std::string& one) { return one.contains(words); }) ||
         std::ranges::any_of(status.problems, [&](const port::Problem& one) { return one.what.contains(words); });
}

/// Lets time pass while a node measures its usage, as the runtime has it do.
void measure_for(World& world, HostIndex host, Duration length) {
  for (const Instant end = world.now() + length; world.now() < end; world.run_for(1s)) world.host(host).set_usage({});
}

void limit_links(World& world, std::uint64_t rate) {
  for (HostIndex from = 0; from < world.hosts(); ++from)
    for (HostIndex to = 0; to < world.hosts(); ++to) world.network().links().limit(from, to, rate);
}

Bytes noise(std::size_t bytes, World& world) {
  Bytes value(bytes, '\0');
  std::ranges::generate(value, [&] { return static_cast<char>(world.random().next()); });
  return value;
}

TEST_CASE("load: status warns of two zones, since the loss of one takes a quorum, and not of three") {
  for (const std::size_t zones : {2U, 3U}) {
    Scene scene({.hosts = 6, .zones = zones, .node = Scene::small_node()}, {});
    REQUIRE(scene.all_well(20s));
    CHECK(warns_of(scene.world, 0, "the loss of zone") == (zones == 2));
  }
}

TEST_CASE("load: status says for how long a member has lagged") {
  Scene scene(1, 3);
  scene.world.host(2).kill();
  scene.world.run_for(10s);
  scene.put(0, 0);
  measure_for(scene.world, 0, 20s);
  CHECK(warns_of(scene.world, 0, "has lagged for 19 s"));
  scene.world.host(2).start();
  measure_for(scene.world, 0, 20s);
  CHECK_FALSE(warns_of(scene.world, 0, "has lagged for"));
}

TEST_CASE("load: status names a transfer that makes no progress, and not a slow one") {
  Changing scene(1, 4, {}, EngineKind::memory, Scene::small_node(), 1);
  World& world = scene.world;
  for (int key = 0; key < 300; ++key)
    world.ask(0,
              port::PutRequest{.key = ring::Key::make("", std::to_string(key)).value(), .value = noise(50'000, world)});
  limit_links(world, 50'000);
  scene.join(0, 3);
  measure_for(world, 3, 40s);
  REQUIRE_FALSE(ring_at(world, 3).value().settled());
  CHECK_FALSE(warns_of(world, 3, "has made no progress"));
  world.host(3).disk().stall(1h);
  measure_for(world, 3, 50s);
  CHECK(warns_of(world, 3, "has made no progress"));
}

TEST_CASE("load: an atomic write that takes seconds to cross a link is sent once") {
  constexpr std::size_t bytes = 500'000;
  Scene scene(1, 3, {}, EngineKind::memory);
  World& world = scene.world;
  world.run_for(5s);
  limit_links(world, 100'000);
  const ring::Key key = ring::Key::make_atomic("", "large").value();
  const ring::Ring ring = ring_of(world).value();
  HostIndex proposer = 0;
  while (world.host(proposer).id() != ring.preference_list(ring.partition_of(key.token)).front()) ++proposer;
  const std::uint64_t before = world.network().counts().bytes;
  const auto reply =
      world.ask(proposer, port::AtomicRequest{key, {wire::AtomicOperation::Kind::put, noise(bytes, world)}, 8s});
  CHECK(std::holds_alternative<port::AtomicReply>(reply.value()));
  CHECK(world.network().counts().bytes - before < 3 * bytes);
}

TEST_CASE("load: the default timeout of an atomic write grows with its size") {
  Scene scene(1, 3, {}, EngineKind::memory);
  World& world = scene.world;
  world.run_for(5s);
  limit_links(world, 800'000);
  const ring::Key key = ring::Key::make_atomic("", "large").value();
  for (HostIndex host = 0; host < world.hosts(); ++host) {
    const auto reply =
        world.ask(host, port::AtomicRequest{key, {wire::AtomicOperation::Kind::put, noise(1'000'000, world)}});
    CHECK(std::holds_alternative<port::AtomicReply>(reply.value()));
    world.run_for(5s);
  }
}

}  // namespace
}  // namespace starling::sim
