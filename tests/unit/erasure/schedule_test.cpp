#include "erasure/schedule.hpp"

#include <doctest/doctest.h>

#include <algorithm>

namespace starling::erasure {
namespace {

constexpr std::uint64_t hour_ms = 3'600'000;
constexpr std::uint64_t bound_ms = 14 * 24 * hour_ms;
constexpr std::uint64_t period_ms = bound_ms / Schedule::periods;
constexpr std::uint64_t start_ms = 2000 * period_ms;

/// A node whose data never changes, so that nothing but erasure rewrites it.
struct StillNode {
  Schedule schedule;
  std::uint64_t newest = 1;  ///< segment
  std::uint64_t data = 1;    ///< the segment that has all the data
  int rewrites{};

  void mark_and_erase(std::uint64_t now_ms, std::uint64_t rows_ms, bool urgent = false) {
    schedule = Schedule::decode(schedule.encode());
    schedule.add(newest, now_ms, rows_ms, urgent);
    const std::uint64_t due = schedule.due(now_ms, bound_ms);
    ++newest;
    if (due >= data) {
      ++rewrites;
      data = newest;
    }
    schedule.on_erased(due);
  }
};

TEST_CASE("the schedule keeps the bound with one rewrite in fourteen of its sixteen periods") {
  StillNode node;
  for (std::uint64_t period = 0; period <= 140; ++period) {
    const std::uint64_t now_ms = start_ms + period * period_ms + hour_ms;
    if (period > 0) CHECK(now_ms - node.schedule.files_ms <= bound_ms);
    node.mark_and_erase(now_ms, now_ms - hour_ms);
  }
  CHECK(node.rewrites <= 1 + 10);
}

TEST_CASE("files are rewritten in time while the rows cannot be vouched for, and again as soon as they can") {
  StillNode node;
  node.mark_and_erase(start_ms, start_ms);
  std::uint64_t now_ms = start_ms;
  for (std::uint64_t period = 0; period < 2 * Schedule::periods; ++period)
    node.mark_and_erase(now_ms += period_ms, start_ms);
  CHECK(node.rewrites == 3);
  CHECK(node.schedule.files_ms == start_ms);
  node.mark_and_erase(now_ms + hour_ms, now_ms);
  CHECK(node.schedule.files_ms == now_ms);
}

TEST_CASE("an upgraded node erases as soon as it can vouch for a time, and not before") {
  StillNode node;
  node.mark_and_erase(start_ms, 0);
  CHECK(node.rewrites == 0);
  node.mark_and_erase(start_ms + hour_ms, start_ms);
  CHECK(node.schedule.files_ms == start_ms);
}

TEST_CASE("after a salvage the marks lose their times, and fit the new files") {
  Schedule schedule;
  schedule.add(100, start_ms, start_ms, false);
  schedule.on_erased(100);
  schedule.add(200, start_ms + period_ms, start_ms + period_ms, false);
  schedule.doubt_marks();
  schedule.add(3, start_ms + 2 * period_ms, 0, false);
  CHECK(schedule.due(start_ms + bound_ms, bound_ms) == 3);
  schedule.on_erased(3);
  CHECK(schedule.files_ms == start_ms);
}

TEST_CASE("the record stays small while nothing can be erased") {
  Schedule schedule;
  for (std::uint64_t i = 1; i <= 10'000; ++i) schedule.add(i, start_ms + i * hour_ms, 0, false);
  CHECK(schedule.encode().size() < 4096);
  CHECK(Schedule::decode("malformed").began_ms == 0);
}

}  // namespace
}  // namespace starling::erasure
