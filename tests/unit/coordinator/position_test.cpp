#include <doctest/doctest.h>

#include "coordinator/query_request.hpp"
#include "coordinator/watch_position.hpp"

using namespace starling;
using namespace starling::coordinator;

namespace {

causal::Seen counters(std::initializer_list<std::uint64_t> all) {
  causal::Seen dots;
  for (const std::uint64_t n : all) dots.add({{1}, n});
  return dots;
}

}  // namespace

TEST_CASE("a position remembers a delivered write whose dot looks like a reference") {
  const causal::Dot second{ActorId{7}, 2};
  causal::Seen seen;
  seen.add(second);
  WatchPosition position{.history = WatchPosition::History{}};
  position.add_delivered(second);
  position.advance({}, seen);
  ByteWriter out(64);
  write_position(out, position);
  CHECK(read_position(std::move(out).take(), {}).value().known.contains(second));
}

TEST_CASE("a pass covers only the dots that each of its pages has delivered") {
  WatchPosition position{counters({9})};
  position.advance("m", counters({1, 3, 4, 6, 7}));
  CHECK(position.covered == counters({9}));
  position.advance("", counters({1, 2, 3, 5, 6}));
  CHECK(position == WatchPosition{.covered = counters({1, 3, 6, 9}),
                                  .first_pass = false,
                                  .known = counters({1, 2, 3, 4, 5, 6, 7})});
}

TEST_CASE("a position keeps its unsettled values in little space, until the replicas hold them") {
  WatchPosition position{.history = WatchPosition::History{}};
  std::vector<causal::Dot> dots;
  for (std::uint64_t n = 100; n < 100'000; n += 3) dots.push_back({{1}, n});
  position.add_unsettled(dots);
  const ring::ItemRange range{ring::collection_prefix("", "chat")};
  CHECK(encode(position, range, {1}).size() < 200);
  CHECK(decode_position(encode(position, range, {1}), range, {1}) == position);
  CHECK(std::ranges::all_of(dots, [&](causal::Dot dot) { return position.unsettled.contains(dot); }));
  CHECK_FALSE(position.unsettled.contains({{1}, 99}));

  position.check({});
  CHECK_FALSE(position.unsettled.empty());
  position.check({.holds_unsettled = true});
  CHECK(position.unsettled.empty());
}

TEST_CASE("a position is valid only unchanged, for its range and its cluster") {
  const ring::ItemRange range{ring::collection_prefix("", "chat"), "a", "z"};
  WatchPosition position{counters({1, 5}), "m", counters({1, 2}), false, {}, counters({1, 2, 5})};
  SUBCASE("in the form of 0.5.0") {}
  SUBCASE("with its history") {
    position.history = WatchPosition::History{{7}, true, {3}};
    position.add_known(counters({9}));
    position.is_behind = true;
  }
  const Bytes bytes = encode(position, range, {1});
  CHECK(decode_position(bytes, range, {1}) == position);
  CHECK(decode_position("", range, {1}) == WatchPosition{});
  CHECK_FALSE(decode_position(bytes, range, {2}));
  CHECK_FALSE(decode_position(bytes, {range.collection, "a"}, {1}));
  for (std::size_t size = 1; size < bytes.size(); ++size)
    CHECK_FALSE(decode_position(bytes.substr(0, size), range, {1}));
  ring::ItemRange queried = range;
  CHECK_FALSE(apply_cursor(queried, bytes));
}
