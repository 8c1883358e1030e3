#include "storage/replaced_writes.hpp"

#include <doctest/doctest.h>

#include "base/request_name.hpp"

namespace starling::storage {
namespace {

TEST_CASE("the cache of replaced writes never claims to be complete for the time of an evicted one") {
  Instant now{1s};
  ReplacedWrites replaced(16, [&] { return now; });
  const ring::Key key = ring::Key::make("", "k").value();
  const std::uint64_t started = replaced.now_ms();
  CHECK(replaced.complete_since_ms(0, key, single_write) == started);

  for (std::uint64_t write = 1; write <= 100; ++write) {
    now = now + 1ms;
    replaced.add(0, key, single_write | write);
  }
  std::size_t evicted = 0;
  for (std::uint64_t write = 1; write <= 100; ++write) {
    if (replaced.contains(0, key, single_write | write)) continue;
    ++evicted;
    CHECK(replaced.complete_since_ms(0, key, single_write | write) >= started + write);
  }
  CHECK(evicted == 84);

  replaced.clear();
  CHECK(replaced.complete_since_ms(0, key, single_write) == replaced.now_ms());
}

}  // namespace
}  // namespace starling::storage
