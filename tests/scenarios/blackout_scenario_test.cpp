// The power fails at all nodes, and the last write of some is torn or damaged.
#include <fmt/format.h>

#include <algorithm>

#include "histories/blackout_scene.hpp"

namespace starling::sim {
namespace {

bool status_has(BlackoutScene& scene, std::size_t place, const std::string& words) {
  const auto status = std::get<port::StatusReply>(scene.world.ask(scene.owners[place], port::StatusRequest{}).value());
  return std::ranges::any_of(status.problems, [&](const port::Problem& one) { return one.what.contains(words); });
}

TEST_CASE("blackout: a small vote outlives damage, and a majority serves at once") {
  BlackoutScene scene;
  scene.claim_and_black_out("claimed-by-ann");
  scene.damage_claim(1);
  scene.start({1, 2});
  CHECK(scene.claim(2, "ben") == false);
}

TEST_CASE("blackout: a node that may have lost a vote waits for the other voter, and names it") {
  for (const EngineKind engine : {EngineKind::log, EngineKind::sqlite}) {
    CAPTURE(engine);
    BlackoutScene scene(engine);
    scene.claim_and_black_out(engine == EngineKind::log ? BlackoutScene::large_name() : "claimed-by-ann");
    scene.damage_claim(1);
    scene.start({1, 2});
    CHECK_FALSE(scene.claim(2, "ben").has_value());
    scene.node(1).kill();
    scene.start({1});
    CHECK_FALSE(scene.claim(2, "ben").has_value());
    for (const std::size_t place : {1U, 2U}) CHECK(status_has(scene, place, "That waits for node"));
    scene.start({0});
    CHECK_FALSE(status_has(scene, 1, "recovering"));
    CHECK(scene.claim(2, "ben") == false);
  }
}

TEST_CASE("blackout: two nodes that may have lost a vote finish together") {
  BlackoutScene scene;
  scene.claim_and_black_out(BlackoutScene::large_name());
  for (const std::size_t place : {0U, 1U}) scene.damage_claim(place);
  scene.start({0, 1, 2});
  for (std::size_t place = 0; place < 3; ++place) CHECK_FALSE(status_has(scene, place, "recovering"));
  CHECK(scene.claim(2, "ben").has_value());
}

TEST_CASE("blackout: the removal of a voter that is lost stops, and ends the wait only if the operator insists") {
  BlackoutScene scene;
  scene.claim_and_black_out(BlackoutScene::large_name());
  scene.damage_claim(1);
  scene.start({1, 2});
  port::ChangeRequest removal{.kind = port::ChangeRequest::Kind::remove,
                              .nodes = {{.words = to_string(scene.node(0).id())}}};
  for (const std::size_t place : {1U, 2U}) {
    const auto refusal = std::get<port::Failure>(scene.world.ask(scene.owners[place], removal).value());
    CHECK(refusal.error.message.contains("would lose the acknowledged writes"));
  }
  removal.skip_checks = true;
  CHECK(std::holds_alternative<port::ChangeReply>(scene.world.ask(scene.owners[2], removal).value()));
  scene.world.run_for(60s);
  CHECK(scene.claim(2, "ben").has_value());
}

/// Returns in how many of the blackouts two of the nodes cannot serve without the third.
std::size_t count_waits(EngineKind engine, std::size_t value_bytes, std::size_t blackouts) {
  std::size_t waits = 0;
  for (std::uint64_t seed = 1; seed <= blackouts; ++seed) {
    BlackoutScene scene(engine, seed);
    Random random(seed);
    bool is_running = true;
    std::function<void(std::size_t)> write = [&](std::size_t writer) {
      port::AtomicRequest put{ring::Key::make_atomic("", std::to_string(writer)).value(),
                              {.kind = wire::AtomicOperation::Kind::put}};
      while (put.operation.value.size() < value_bytes) put.operation.value += static_cast<char>(random.below(256));
      scene.node(0).ask(std::move(put), [&, writer](const auto&) {
        if (is_running) write(writer);
      });
    };
    for (std::size_t writer = 0; writer < 4; ++writer) write(writer);
    scene.world.run_for(10ms + 1us * random.below(5000));
    is_running = false;
    for (std::size_t place = 0; place < 3; ++place) {
      scene.node(place).disk().cut_power();
      scene.node(place).kill();
    }
    scene.start({seed % 3, (seed + 1) % 3});
    waits += scene.claim(seed % 3, "ben").has_value() ? 0 : 1;
  }
  return waits;
}

TEST_CASE("blackout: without damage, a majority seldom has to wait for the other node") {
  for (const EngineKind engine : {EngineKind::log, EngineKind::sqlite})
    for (const std::size_t value_bytes : {100U, 50'000U}) {
      // Over a hundred blackouts, SQLite's share varies by as much as its distance from the bound.
      constexpr std::size_t blackouts = 400;
      const std::size_t percent_max = engine == EngineKind::sqlite ? 33 : value_bytes == 100 ? 5 : 10;
      const std::size_t waits = count_waits(engine, value_bytes, blackouts);
      MESSAGE(fmt::format("{}, values of {} bytes: {} of {} blackouts", engine == EngineKind::log ? "log" : "SQLite",
                          value_bytes, waits, blackouts));
      CHECK(100 * waits <= percent_max * blackouts);
    }
}

}  // namespace
}  // namespace starling::sim
