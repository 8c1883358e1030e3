#include "node/chunk_pacer.hpp"

#include <doctest/doctest.h>

#include "format/reserved_bucket.hpp"

using namespace starling;
using node::ChunkPacer;

namespace {

/// Paces 100 chunks a second on one of four members, all of them replicas.
struct Paced {
  /// Returns the delay of a read.
  Duration ask(const ring::Key& key, std::optional<Duration> timeout = {}) {
    port::ClientAsked asked{{++token}, port::GetRequest{.key = key, .timeout = timeout}, wall};
    return wait_of(asked);
  }
  /// Returns the delay of a replicated write.
  Duration receive(NodeId from, wire::MergeRequest request) {
    port::MessageArrived arrived{from, std::move(request)};
    return wait_of(arrived);
  }
  Duration wait_of(auto& event) {
    return pace.holds_back(event, {ring, self, rate, tickets, now, out}) ? timer().at - now : Duration::zero();
  }
  void serve_small(Duration distance) {
    for (int i = 0; i < 2 * ChunkPacer::requests_min; ++i, now = now + distance) REQUIRE(ask(small) == 0ms);
  }
  port::ArmTimer timer() { return std::get<port::ArmTimer>(out.effects().back()); }

  const ring::Key small = *ring::Key::make("", "c");
  const ring::Key chunk = *ring::Key::make(ring::reserved_bucket, ring::chunk_prefix);
  const ring::Ring ring =
      ring::Ring::make({9}, {1}, 4, {{.id = {1}}, {.id = {2}}, {.id = {3}}, {.id = {4}}}, {{{1}, {2}, {3}, {4}}})
          .value();
  NodeId self{1};
  std::uint64_t rate = 100 * ring::chunk_bytes;
  WallTime wall{1'700'000'000'000};
  ChunkPacer pace;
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
  now = now + ChunkPacer::lately;
  for (int i = 0; i < 3; ++i) CHECK(ask(chunk) == 0ms);
}

TEST_CASE_FIXTURE(Paced, "small requests of other nodes' clients count too") {
  for (int i = 0; i < 2 * ChunkPacer::requests_min; ++i) pace.on_served(small.kind, now);
  for (const Duration wait : {0ms, 10ms}) CHECK(ask(chunk) == wait);
}

TEST_CASE_FIXTURE(Paced, "a node takes its share of the rate for as long as other nodes send it chunks") {
  serve_small(1ms);
  pace.on_served(chunk.kind, now);
  for (const Duration wait : {0ms, 40ms, 80ms}) CHECK(ask(chunk) == wait);
  serve_small(30ms);
  for (const Duration wait : {0ms, 10ms, 20ms}) CHECK(ask(chunk) == wait);
}

TEST_CASE_FIXTURE(Paced, "each member has its turns at times of the day of its own") {
  self = {3};
  wall.unix_ms += 7;
  serve_small(1ms);
  pace.on_served(chunk.kind, now);
  for (const Duration wait : {13ms, 53ms}) CHECK(ask(chunk) == wait);
}

TEST_CASE_FIXTURE(Paced, "a clock that jumps neither stops chunks nor lets them come together") {
  serve_small(1ms);
  Duration before = ask(chunk);
  for (const std::uint64_t unix_ms : {0ULL, 4ULL, 9'000'000'000'009ULL, 86'399'999ULL, 1ULL}) {
    wall = {unix_ms};
    const Duration wait = ask(chunk);
    CHECK(wait - before >= 5ms);
    CHECK(wait - before <= 15ms);
    before = wait;
  }
}

TEST_CASE_FIXTURE(Paced, "beside small requests the replicas of a chunk store it one after the other") {
  const wire::MergeRequest write{.key = chunk.bytes, .ttl = 1s};
  CHECK(receive({3}, write) == 0ms);
  serve_small(1ms);
  for (const auto& [replica, wait] : {std::pair{NodeId{4}, 2ms}, {{1}, 4ms}, {{2}, 6ms}}) {
    self = replica;
    CHECK(receive({3}, write) == wait);
  }
  const auto due = std::get<port::MessageArrived>(pace.on_timer(timer().ticket).value());
  CHECK(std::get<wire::MergeRequest>(due.message) == write);
  rate = ring::chunk_bytes;
  CHECK(receive({3}, write) < ChunkPacer::replica_wait_max);
}

TEST_CASE_FIXTURE(Paced, "a replica drops the waiting chunks of a lost peer, and no others") {
  serve_small(1ms);
  REQUIRE(receive({3}, {.key = chunk.bytes, .ttl = 1s}) > 0ms);
  REQUIRE(receive({2}, {.key = chunk.bytes, .ttl = 1s}) > 0ms);
  pace.on_peer_lost({3});
  CHECK(std::get<port::MessageArrived>(pace.on_timer(timer().ticket).value()).from == NodeId{2});
  CHECK(pace.idle());
}

TEST_CASE_FIXTURE(Paced, "a replica holds back no small write, no repair, and nothing that it will refuse") {
  serve_small(1ms);
  CHECK(receive({3}, {.key = small.bytes, .ttl = 1s}) == 0ms);
  CHECK(receive({3}, {.key = chunk.bytes, .ttl = 1s, .background = true}) == 0ms);
  CHECK(receive({3}, {.key = chunk.bytes, .ttl = 0s}) == 0ms);
  CHECK(receive({3}, {.partition = {1}, .key = chunk.bytes, .ttl = 1s}) == 0ms);
}

TEST_CASE_FIXTURE(Paced, "a chunk that waits is given back once, by its own timer") {
  serve_small(1ms);
  ask(chunk);
  ask(chunk);
  CHECK_FALSE(pace.on_timer(tickets.next()));
  CHECK_FALSE(pace.idle());
  CHECK(std::get<port::ClientAsked>(pace.on_timer(timer().ticket).value()).token.value == token);
  CHECK_FALSE(pace.on_timer(timer().ticket));
  CHECK(pace.idle());
}

TEST_CASE_FIXTURE(Paced, "the chunks of eight uploads keep to the turns of their node") {
  serve_small(1ms);
  pace.on_served(chunk.kind, now);
  for (int i = 0; i < 12; ++i) CHECK(ask(chunk, 10s) == i * 40ms);
}

TEST_CASE_FIXTURE(Paced, "more chunks than can wait at this rate move closer together, and still begin one by one") {
  serve_small(1ms);
  Duration before = ask(chunk);
  for (int i = 0; i < 115; ++i) {
    const Duration wait = ask(chunk);
    CHECK(wait - before >= 1ms);
    before = wait;
  }
}

TEST_CASE_FIXTURE(Paced, "however many chunks there are, none waits for long, nor for much of its time-out") {
  serve_small(1ms);
  for (int i = 0; i < 1000; ++i) ask(chunk);
  CHECK(ask(chunk) == ChunkPacer::wait_max);
  CHECK(ask(chunk, 160ms) == 10ms);
}

}  // namespace
