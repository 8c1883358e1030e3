#include "storage/replaced_writes.hpp"

#include <doctest/doctest.h>

#include "base/request_name.hpp"
#include "causal/retry_record.hpp"
#include "causal/visibility.hpp"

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

TEST_CASE("a stranded touch keeps a value expired after the record of its retry has left the row") {
  ReplacedWrites replaced(16, [] { return Instant{1s}; });
  const ring::Key key = ring::Key::make("", "k").value();
  causal::Object records;
  for (std::uint64_t write = 1; write <= 20; ++write)
    causal::add_retry_record(records, {ActorId{2}, write}, single_write | write, write, true);
  replaced.spill(0, key, records);
  REQUIRE(replaced.spilled().has_found_nothing(key, single_write | 1));

  causal::Object row = causal::put({}, {}, {.dot = {ActorId{1}, 1}, .value = "without a deadline of its own"});
  row = causal::put(row, {},
                    {.dot = {ActorId{1}, 2},
                     .flags = causal::touch_flag,
                     .request = single_write | 1,
                     .value = causal::touch_targets(row, 0),
                     .expires = 5000});
  replaced.look_at(0, key, records, row);
  replaced.settle(row);
  CHECK(causal::visible(row, 6000, false).empty());
}

}  // namespace
}  // namespace starling::storage
