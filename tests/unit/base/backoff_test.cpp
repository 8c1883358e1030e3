#include "base/backoff.hpp"

#include <doctest/doctest.h>

#include <set>

namespace starling {
namespace {

TEST_CASE("a backoff doubles up to its bound, however many failures there are") {
  CHECK(backoff(50ms, 1s, 0) == 50ms);
  CHECK(backoff(50ms, 1s, 4) == 800ms);
  CHECK(backoff(50ms, 1s, 5) == 1s);
  CHECK(backoff(50ms, 1s, UINT32_MAX) == 1s);
  CHECK(backoff(2s, 1s, 0) == 1s);
  CHECK(backoff(0s, 1s, UINT32_MAX) == 0s);
}

TEST_CASE("jitter spreads a pause over its upper half") {
  Random random(1);
  std::set<Duration> pauses;
  for (int draw = 0; draw < 1000; ++draw) pauses.insert(with_jitter(100ms, random));
  CHECK(*pauses.begin() >= 50ms);
  CHECK(*pauses.begin() < 55ms);
  CHECK(*pauses.rbegin() > 95ms);
  CHECK(*pauses.rbegin() <= 100ms);
}

}  // namespace
}  // namespace starling
