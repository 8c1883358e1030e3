#include "client/throttle.hpp"

#include <doctest/doctest.h>

#include "client/retry.hpp"

namespace starling::client {
namespace {

std::size_t fill_window(NodeWindow& window) {
  std::size_t entered = 0;
  for (; entered < 1000 && window.has_space(); ++entered) window.enter();
  return entered;
}

TEST_CASE("a window halves once for refusals that were in flight together, and grows again") {
  NodeWindow window;
  CHECK(fill_window(window) == 128);
  for (int call = 0; call < 128; ++call) {
    window.on_overloaded(Instant{1s}, Instant{2s});
    window.leave();
  }
  CHECK(fill_window(window) == 64);
  for (int call = 0; call < 50; ++call) window.on_success(Instant{4s}, 1500ms, Instant{4010ms});
  CHECK(fill_window(window) == 50);
}

TEST_CASE("a window grows only while it is in use and answers are quick") {
  NodeWindow window;
  for (int call = 0; call < 1000; ++call) window.on_success(Instant{4s}, 1500ms, Instant{4010ms});
  CHECK(fill_window(window) == 128);
  for (int call = 0; call < 1000; ++call) window.on_success(Instant{4s}, 1500ms, Instant{4500ms});
  CHECK(fill_window(window) <= 1);
}

TEST_CASE("a call waits for a window until twice the usual latency is left") {
  NodeWindow window;
  CHECK(window.time_needed(5s) == 500ms);
  window.on_success(Instant{4s}, 1500ms, Instant{4400ms});
  CHECK(window.time_needed(5s) == 800ms);
}

TEST_CASE("the budget bounds failing retries, but not those that succeed") {
  RetryBudget budget;
  for (int retry = 0; retry < 1000; ++retry) {
    REQUIRE(budget.take(Instant{1s}));
    budget.on_success(true);
  }
  const auto taken_at = [&](Instant now) {
    int taken = 0;
    while (budget.take(now)) ++taken;
    return taken;
  };
  CHECK(taken_at(Instant{1s}) == 100);
  CHECK(taken_at(Instant{3s}) == 20);
}

TEST_CASE("a retry waits at least as long as the node has asked") {
  Random random(1);
  const Duration pause = pause_before_retry({.code = api::ErrorCode::overloaded, .retry_after = 700ms}, 1, random);
  CHECK(pause >= 700ms);
  CHECK(pause < 1400ms);
}

}  // namespace
}  // namespace starling::client
