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
