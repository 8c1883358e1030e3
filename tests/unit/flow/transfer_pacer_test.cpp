#include "flow/transfer_pacer.hpp"

#include <doctest/doctest.h>

#include <map>

#include "format/reserved_bucket.hpp"

namespace starling::flow {
namespace {

/// A transfer that always has a chunk ready, and a resource that serves one chunk after another.
struct Paced {
  Paced() { pacer.set_floor(10 * ring::chunk_bytes, 3); }

  /// Returns the number of chunks that have ended.
  int run_for(Duration length) {
    int ended = 0;
    longest_queue = {};
    for (const Instant end = now + length; now < end; now = now + 100us) {
      if (now >= next_small) {
        pacer.on_request(ring::KeyKind::client, now);
        next_small = now + small_distance;
      }
      if (is_crowded) pacer.on_crowd(now);
      if (peers_send_chunks) pacer.on_peer_request(ring::KeyKind::chunk, now);
      for (; !running.empty() && running.begin()->first <= now; running.erase(running.begin()), ++ended)
        pacer.on_ended(running.begin()->second, now);
      while (running.size() < 16 && pacer.admits(now)) {
        longest_queue = std::max(longest_queue, busy_until - now);
        busy_until = std::max(busy_until, now) + service;
        const Instant done = busy_until + round_trip;
        running.emplace(done, TransferPacer::Ended{false, pacer.on_begun(now), bytes, done - now});
      }
    }
    return ended;
  }

  TransferPacer pacer;
  Instant now{1h}, next_small, busy_until;
  Duration service = 1ms, round_trip = 2ms, small_distance = 30ms, longest_queue{};
  std::uint64_t bytes = ring::chunk_bytes;
  bool is_crowded{}, peers_send_chunks{};
  std::multimap<Instant, TransferPacer::Ended> running;
};

TEST_CASE_FIXTURE(Paced, "no chunk waits at a node that serves few small requests") {
  small_distance = 100ms;
  run_for(3s);
  for (int chunk = 0; chunk < 100; ++chunk, pacer.on_begun(now)) CHECK(pacer.admits(now));
}

TEST_CASE_FIXTURE(Paced, "beside small requests a transfer keeps its resource busy, with a short queue") {
  SUBCASE("fast") {}
  SUBCASE("slow") { service = 10ms; }
  SUBCASE("far") { round_trip = 8ms; }
  run_for(3s);
  CHECK(run_for(1s) >= 0.95 * (1s / service));
  CHECK(longest_queue <= TransferPacer::delay_target + service + 1ms);
}

TEST_CASE_FIXTURE(Paced, "the window follows a resource that becomes slower, and faster again") {
  run_for(3s);
  service = 8ms;
  run_for(1s);
  run_for(1s);
  CHECK(longest_queue <= service);
  service = 1ms;
  run_for(1s);
  CHECK(run_for(1s) >= 950);
}

TEST_CASE_FIXTURE(Paced, "beside a crowd of small requests a transfer has the floor, and then recovers") {
  is_crowded = true;
  run_for(3s);
  CHECK(run_for(10s) == doctest::Approx(100).epsilon(0.02));
  SUBCASE("nodes that all send chunks share the floor") {
    peers_send_chunks = true;
    CHECK(run_for(9s) == doctest::Approx(30).epsilon(0.05));
  }
  SUBCASE("only bytes are charged") {
    bytes /= 4;
    CHECK(run_for(10s) == doctest::Approx(400).epsilon(0.05));
  }
  SUBCASE("the crowd ends") {
    is_crowded = false;
    CHECK(run_for(1s) >= 800);
  }
}

TEST_CASE_FIXTURE(Paced, "chunks wait in order, and neither for long nor for much of their timeout") {
  is_crowded = true;
  pacer.set_floor(1024, 3);
  run_for(3s);
  for (const auto& [token, timeout] : {std::pair<std::uint64_t, Duration>{1, 160ms}, {2, 1min}})
    pacer.hold({{{token}, port::GetRequest{}, {}}, {.timeout = timeout}, now});
  const auto next_after = [&](Duration time) {
    pacer.on_crowd(now + time);
    const auto next = pacer.take_next(now + time);
    return next ? next->asked.token.value : 0;
  };
  CHECK(next_after(9ms) == 0);
  CHECK(next_after(10ms) == 1);
  CHECK(next_after(300ms) == 0);
  CHECK(next_after(TransferPacer::wait_max) == 2);
  CHECK(pacer.empty());
}

}  // namespace
}  // namespace starling::flow
