#include "flow/read_backlog.hpp"

#include <doctest/doctest.h>

namespace starling::flow {
namespace {

port::Ticket read_number(std::uint64_t number) { return {port::Room::replica, number}; }

TEST_CASE("a few reads that hang are no backlog") {
  ReadBacklog backlog;
  for (std::uint64_t read = 0; read < 20; ++read) backlog.on_submitted(read_number(read), {});
  CHECK_FALSE(backlog.is_too_long(Instant{1min}));
}

TEST_CASE("reads that wait for one commit are no backlog, unless the commit hangs") {
  constexpr port::Ticket write{port::Room::coordinator, 0};
  ReadBacklog backlog;
  Instant now;
  for (int commit = 0; commit < 50; ++commit) {
    for (std::uint64_t read = 0; read < 400; ++read) backlog.on_submitted(read_number(read), now, write);
    now = now + 60ms;
    REQUIRE_FALSE(backlog.is_too_long(now));
    backlog.on_written(write, now);
    for (std::uint64_t read = 0; read < 400; ++read) backlog.on_answered(read_number(read), now + 1ms);
  }
  for (std::uint64_t read = 0; read < 400; ++read) backlog.on_submitted(read_number(read), now, write);
  SUBCASE("the commit hangs") { CHECK(backlog.is_too_long(now + 600ms)); }
  SUBCASE("the reads are slow after it") {
    backlog.on_written(write, now + 10ms);
    CHECK(backlog.is_too_long(now + 60ms));
  }
}

TEST_CASE("a disk that has paused is no longer taken for slow once its reads finish quickly") {
  for (const Duration per_read : {Duration(20us), Duration(5ms)}) {
    ReadBacklog backlog;
    for (std::uint64_t read = 0; read < 64; ++read) backlog.on_submitted(read_number(read), {});
    Instant now{200ms};
    for (std::uint64_t read = 0; read < 64; ++read) backlog.on_answered(read_number(read), now = now + per_read);
    for (std::uint64_t read = 0; read < 64; ++read) backlog.on_submitted(read_number(read), now);
    CHECK(backlog.is_too_long(now) == (per_read == 5ms));
  }
}

TEST_CASE("a burst of reads may wait longer than a standing backlog, however many others find their rows in memory") {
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
    REQUIRE(backlog.is_too_long(now) == (now >= Instant{1s}));
  }
}

}  // namespace
}  // namespace starling::flow
