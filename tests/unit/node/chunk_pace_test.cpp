#include "node/chunk_pace.hpp"

#include <doctest/doctest.h>

#include "ring/reserved_bucket.hpp"

using namespace starling;
using node::ChunkPace;

namespace {

/// At a hundred chunks a second.
struct Paced {
  /// How long a read of the key waits.
  Duration ask(const ring::Key& key, std::optional<Duration> timeout = {}) {
    port::ClientAsked asked{{++token}, port::GetRequest{.key = key, .timeout = timeout}, {}};
    return pace.holds_back(asked, 100 * ring::chunk_bytes, tickets, now, out) ? timer().at - now : Duration::zero();
  }
  void serve_small(Duration distance) {
    for (int i = 0; i < 2 * ChunkPace::requests_min; ++i, now = now + distance) REQUIRE(ask(small) == 0ms);
  }
  port::ArmTimer timer() { return std::get<port::ArmTimer>(out.effects().back()); }

  const ring::Key small = *ring::Key::make("", "c");
  const ring::Key chunk = *ring::Key::make(ring::reserved_bucket, ring::chunk_prefix);
  ChunkPace pace;
  port::Tickets tickets{port::Room::node};
  port::Outbox out;
  Instant now{1h};
  std::uint64_t token{};
};

TEST_CASE_FIXTURE(Paced, "no chunk waits at a node that serves few small requests") {
  serve_small(100ms);
  for (int i = 0; i < 100; ++i) CHECK(ask(chunk) == 0ms);
}

TEST_CASE_FIXTURE(Paced, "beside small requests chunks begin at even distances, until those have ended") {
  serve_small(1ms);
  for (const Duration wait : {0ms, 10ms, 20ms}) CHECK(ask(chunk) == wait);
  CHECK(ask(small) == 0ms);
  now = now + ChunkPace::lately;
  for (int i = 0; i < 3; ++i) CHECK(ask(chunk) == 0ms);
}

TEST_CASE_FIXTURE(Paced, "small requests of other nodes' clients count too") {
  for (int i = 0; i < 2 * ChunkPace::requests_min; ++i) pace.on_served(small.bytes, now);
  for (const Duration wait : {0ms, 10ms}) CHECK(ask(chunk) == wait);
}

TEST_CASE_FIXTURE(Paced, "a chunk that waits is given back once, by its own timer") {
  serve_small(1ms);
  ask(chunk);
  ask(chunk);
  CHECK_FALSE(pace.on_timer(tickets.next()));
  CHECK_FALSE(pace.idle());
  CHECK(pace.on_timer(timer().ticket).value().token.value == token);
  CHECK_FALSE(pace.on_timer(timer().ticket));
  CHECK(pace.idle());
}

TEST_CASE_FIXTURE(Paced, "however many chunks there are, none waits for long, nor for much of its time-out") {
  serve_small(1ms);
  for (int i = 0; i < 1000; ++i) ask(chunk);
  CHECK(ask(chunk) == ChunkPace::wait_max);
  CHECK(ask(chunk, 160ms) == 10ms);
}

}  // namespace
