#include "flow/read_backlog.hpp"

#include <doctest/doctest.h>

namespace starling::flow {
namespace {

port::Ticket read_number(std::uint64_t number) { return {port::Room::replica, number}; }

TEST_CASE("a few reads that hang are no backlog") {
  ReadBacklog backlog;
  for (std::uint64_t read = 0; read < 20; ++read) backlog.on_submitted(read_number(read), {});
  CHECK_FALSE(backlog.exceeds(250ms, Instant{1min}));
}

TEST_CASE("reads that wait for one commit are no backlog, unless the commit hangs") {
  constexpr port::Ticket write{port::Room::coordinator, 0};
  ReadBacklog backlog;
  Instant now;
  for (int commit = 0; commit < 50; ++commit) {
    for (std::uint64_t read = 0; read < 400; ++read) backlog.on_submitted(read_number(read), now, write);
    now = now + 60ms;
    REQUIRE_FALSE(backlog.exceeds(250ms, now));
    backlog.on_written(write, now);
    for (std::uint64_t read = 0; read < 400; ++read) backlog.on_answered(read_number(read), now + 1ms);
  }
  for (std::uint64_t read = 0; read < 400; ++read) backlog.on_submitted(read_number(read), now, write);
  SUBCASE("the commit hangs") { CHECK(backlog.exceeds(250ms, now + 800ms)); }
  SUBCASE("the reads are slow after it") {
    backlog.on_written(write, now + 10ms);
    CHECK(backlog.exceeds(250ms, now + 300ms));
  }
}

TEST_CASE("a disk that has paused is no longer taken for slow once its reads finish quickly") {
  for (const Duration per_read : {Duration(20us), Duration(5ms)}) {
    ReadBacklog backlog;
    for (std::uint64_t read = 0; read < 64; ++read) backlog.on_submitted(read_number(read), {});
    Instant now{200ms};
    for (std::uint64_t read = 0; read < 64; ++read) backlog.on_answered(read_number(read), now = now + per_read);
    for (std::uint64_t read = 0; read < 64; ++read) backlog.on_submitted(read_number(read), now);
    CHECK(backlog.exceeds(250ms, now) == (per_read == 5ms));
  }
}

TEST_CASE("a standing backlog is measured, however many other reads find their rows in memory") {
  constexpr std::uint64_t queued = 200;
  ReadBacklog backlog;
  for (std::uint64_t read = 0; read < queued; ++read) backlog.on_submitted(read_number(read), {});
  for (std::uint64_t read = 0; read < 3000; ++read) {
    const Instant now{1ms * static_cast<int>(read)};
    backlog.on_answered(read_number(read), now);
    for (std::uint64_t cached = 10'000; cached < 10'010; ++cached) {
      backlog.on_submitted(read_number(cached), now);
      backlog.on_answered(read_number(cached), now);
    }
    backlog.on_submitted(read_number(read + queued), now);
    if (now >= Instant{500ms}) REQUIRE((backlog.exceeds(150ms, now) && !backlog.exceeds(250ms, now)));
  }
}

TEST_CASE("thousands of reads that wait for one turn of the event loop are no backlog") {
  ReadBacklog backlog;
  for (std::uint64_t read = 0; read < 40; ++read) backlog.on_submitted(read_number(read), {});
  for (std::uint64_t read = 40; read < 5000; ++read) backlog.on_submitted(read_number(read), Instant{30ms});
  CHECK(backlog.delay(Instant{30ms}) <= 60ms);
}

}  // namespace
}  // namespace starling::flow
