#include <fmt/format.h>

#include <array>

#include "histories.hpp"
#include "idempotency_scene.hpp"

namespace starling::sim {
namespace {

/// The write is applied at its step `written_at`, and cut off. It is repeated once the replicas have forgotten it.
std::vector<Violation> repeat_after_restart(const HttpRequest& write, std::size_t written_at) {
  IdempotencyScene scene;
  scene.http(0, {"PUT", "/v1/kv/k", "old"});
  scene.http(0, write.with("Idempotency-Key", "a"), written_at);
  REQUIRE(scene.value("/v1/kv/k") == write.body);
  scene.http(1, {"PUT", "/v1/kv/k?replace", "names the write"});
  scene.http(1, {"PUT", "/v1/kv/k?replace", "newer"});
  scene.restart_all();
  scene.http(2, write.with("Idempotency-Key", "a"));
  if (scene.value("/v1/kv/k") == "newer") return {};
  return {{"idempotency", "a repeat has replaced a newer value"}};
}

std::vector<Violation> forgotten_http_overwrite() {
  return repeat_after_restart({"PUT", "/v1/kv/k?replace", "mine"}, 4);
}

std::vector<Violation> forgotten_conditional_write() {
  return repeat_after_restart(HttpRequest{"PUT", "/v1/kv/k", "mine"}.with("If-Match", "*"), 5);
}

/// The first attempt stops after each of its steps in turn, and goes on when the key is free.
std::vector<Violation> claim_in_frozen_node() {
  IdempotencyScene scene;
  for (int delay = 0; delay < 20; ++delay) {
    const std::string target = fmt::format("/v1/atomic/{}", delay);
    const HttpRequest claim = HttpRequest{"PUT", target, "ben"}.with("If-None-Match", "*").with("Idempotency-Key", "a");
    scene.http(0, {"PUT", target, "ann"});
    send_http(scene.world.host(2), claim, [](const HttpResponse&) {});
    scene.world.run_for(delay * 250us);
    scene.world.host(2).freeze();
    scene.world.run_for(1s);
    int status = 503;
    while (status >= 500) status = scene.http(0, claim).status;
    REQUIRE(status == 412);
    while (scene.http(1, {"DELETE", target}).status >= 500) {
    }
    scene.world.host(2).thaw();
    scene.world.run_for(5s);
    if (scene.value(target) != "404") return {{"idempotency", "a write has applied after its condition had failed"}};
  }
  return {};
}

std::vector<Violation> daily_add() {
  IdempotencyScene scene;
  for (int day = 0; day < 2; ++day) {
    scene.http(0, HttpRequest{"POST", "/v1/atomic/k?add=1"}.with("Idempotency-Key", "daily"));
    scene.world.run_for(61min);
  }
  if (scene.value("/v1/atomic/k") == "2") return {};
  return {{"idempotency", "a write after the window has had no effect"}};
}

/// The first attempt was held up for most of a window, and arrives together with its retry.
std::vector<Violation> attempts_of_two_periods() {
  IdempotencyScene scene;
  for (int key = 0; key < 10; ++key) scene.http(0, {"PUT", fmt::format("/v1/atomic/{}", key), "0"});
  scene.world.run_for(55min);
  for (int key = 0; key < 10; ++key) {
    const std::string target = fmt::format("/v1/atomic/{}", key);
    for (const HostIndex host : {0U, 1U}) {
      const HttpRequest add{"POST", target + (host == 0 ? "?add=1" : "?add=1&retry_age=50m")};
      send_http(scene.world.host(host), add.with("Idempotency-Key", "a"), [](const HttpResponse&) {});
    }
    scene.world.run_for(1s);
    if (scene.value(target) == "2") return {{"idempotency", "two attempts of one add have both applied"}};
  }
  return {};
}

}  // namespace

std::span<const PlantedHistory> idempotency_histories() {
  static constexpr auto histories = std::to_array<PlantedHistory>({
      {Bug::repeat_taken_for_first, "idempotency", "all nodes restart before a repeat", forgotten_http_overwrite},
      {Bug::first_seen_renewed, "idempotency", "all nodes restart before a repeat", forgotten_http_overwrite},
      {Bug::repeat_reads_again, "idempotency", "all nodes restart before a repeat", forgotten_conditional_write},
      {Bug::overtaken_attempt_runs, "idempotency", "a claim waits in a frozen node", claim_in_frozen_node},
      {Bug::id_outlives_window, "idempotency", "a job uses one idempotency key each time", daily_add},
      {Bug::periods_not_compared, "idempotency", "a period ends between two attempts", attempts_of_two_periods},
  });
  return histories;
}

}  // namespace starling::sim
