#include "flow/gate.hpp"

#include <doctest/doctest.h>

#include <utility>

#include "flow/peer.hpp"

namespace starling::flow {
namespace {

constexpr Window::Limits limits{.min = 1000, .initial = 8000, .max = 10'000'000, .delay = 100ms};

/// Keeps the window full for ten seconds, in front of a resource with a queue. Returns the work that was done.
std::uint64_t saturate(Window& window, std::uint64_t per_ms, Duration base) {
  std::deque<std::pair<Instant, std::uint64_t>> marks;
  Instant busy_until;
  std::uint64_t number = 0;
  for (Instant now; now < Instant{10s}; now = now + 1ms) {
    for (; !marks.empty() && marks.front().first <= now; marks.pop_front())
      window.on_reached(marks.front().second, now);
    while (window.load() < window.size()) {
      window.on_sent(per_ms);
      busy_until = std::max(busy_until, now) + 1ms;
      if (window.has_mark() && !window.wants_mark()) continue;
      window.mark(++number, now);
      marks.emplace_back(busy_until + base, number);
    }
  }
  return window.done();
}

TEST_CASE("a window keeps a resource busy and its queue short, at any rate and round trip") {
  for (const std::uint64_t per_ms : {100U, 10'000U})
    for (const Duration base : {1ms, 160ms, 300ms}) {
      CAPTURE(per_ms);
      CAPTURE(base / 1ms);
      Window window(limits);
      CHECK(saturate(window, per_ms, base) > 7000 * per_ms);
      CHECK(std::cmp_less(window.size() / per_ms, 3 * (base + 100ms) / 1ms));
    }
}

TEST_CASE("a few bytes that have waited behind the work of others do not shrink the window") {
  Window window(limits);
  saturate(window, 100, 1ms);
  window.mark(1'000'000, Instant{10s});
  window.on_reached(1'000'000, Instant{10'100ms});
  const std::uint64_t size = window.size();
  window.on_sent(10);
  window.mark(1'000'001, Instant{11s});
  window.on_reached(1'000'001, Instant{11'500ms});
  CHECK(window.size() >= size);
}

TEST_CASE("a window that is full of reservations grows while its resource is fast") {
  Window window(limits);
  window.on_sent(100);
  window.mark(1, Instant{});
  window.on_reached(1, Instant{500ms});
  REQUIRE(window.size() == limits.min);
  window.reserve(900);
  for (std::uint64_t number = 2; number < 12; ++number) {
    const Instant now{1s * number};
    window.on_sent(125);
    window.mark(number, now);
    window.on_reached(number, now + 1ms);
  }
  CHECK(window.size() > limits.min);
}

TEST_CASE("short bursts on a long link that is mostly idle do not shrink the window") {
  constexpr std::uint64_t per_ms = 100, burst = 100 * per_ms;
  Window window(limits);
  saturate(window, per_ms, 300ms);
  std::uint64_t number = 1'000'000;
  window.mark(++number, Instant{10s});
  window.on_reached(number, Instant{10'600ms});
  const std::uint64_t size = window.size();
  for (Instant now{11s}; now < Instant{20s}; now = now + 1s) {
    window.on_sent(burst);
    window.mark(++number, now);
    window.on_reached(number, now + 400ms);
  }
  CHECK(window.size() > size * 9 / 10);
}

struct FullGate {
  FullGate() { gate.window.reserve(limits.initial); }
  void hold(std::uint64_t work, Instant deadline, Instant arrived = {}) {
    gate.hold_request({work, nullptr, {}, arrived, deadline});
  }

  Gate gate{Resource::disk, limits};
};

TEST_CASE_FIXTURE(FullGate, "a request is refused once it has waited for half of its time") {
  hold(1, Instant{2s});
  hold(2, Instant{60s});
  CHECK(gate.take_late(Instant{400ms}).empty());
  const auto late = gate.take_late(Instant{1s});
  REQUIRE(late.size() == 1);
  CHECK(late[0].work == 1);
}

TEST_CASE_FIXTURE(FullGate, "a large write may wait although small ones have suggested a low rate") {
  gate.window.release(limits.initial);
  saturate(gate.window, 10, 1ms);
  REQUIRE(gate.window.time_for(1'000'000) > 60s);
  hold(1'000'000, Instant{60s});
  CHECK(gate.take_late(Instant{5s}).empty());
}

TEST_CASE_FIXTURE(FullGate, "replication goes first, then requests as they have arrived, and large ones later") {
  hold(9000, Instant{2s});
  hold(3, Instant{2s}, Instant{20ms});
  hold(2, Instant{9s}, Instant{10ms});
  CHECK_FALSE(gate.take_next({}));
  gate.hold_replication({1, nullptr}, Instant{20s});
  gate.window.release(limits.initial);
  for (const std::uint64_t work : {1U, 2U, 3U, 9000U}) CHECK(gate.take_next(Instant{30ms}).value().work == work);
}

TEST_CASE_FIXTURE(FullGate, "a stream of replication does not starve a request") {
  hold(2, Instant{2s});
  gate.hold_replication({1, nullptr}, Instant{20s});
  gate.window.release(limits.initial);
  CHECK(gate.take_next(Instant{200ms}).value().work == 2);
  CHECK(gate.admits_request(Instant{200ms}));
  CHECK(gate.take_next(Instant{200ms}).value().work == 1);
}

TEST_CASE_FIXTURE(FullGate, "background work gets a bounded share of a gate at which requests wait") {
  hold(1, Instant{2s});
  std::uint64_t admitted = 0;
  while (admitted < limits.initial && gate.admit_background(100, {})) admitted += 100;
  CHECK(admitted == limits.initial / 8);
}

TEST_CASE("background work gets a bounded share of a link while writes wait for its replica") {
  Peer peer;
  peer.replica.hold_request({1, nullptr, {}, {}, Instant{2s}});
  while (peer.link.admit_background(1024, {})) peer.link.window.on_sent(1024);
  CHECK(peer.link.window.in_flight() == Peer::limits.initial / 8);
}

}  // namespace
}  // namespace starling::flow
