#include "membership/flap_detector.hpp"

#include <doctest/doctest.h>

using namespace starling;
using membership::FlapDetector;

namespace {

constexpr NodeId peer{5};

}  // namespace

TEST_CASE("a connection that breaks three times within half a minute is named until it has held for as long") {
  FlapDetector breaks;
  for (const Duration at : {Duration(10s), Duration(12s), Duration(14s)}) {
    CHECK(breaks.repeated(Instant{at}).empty());
    breaks.on_connected(peer);
    breaks.on_disconnected(peer, Instant{at});
  }
  breaks.on_connected(peer);
  CHECK(breaks.repeated(Instant{14s}) == std::map<NodeId, std::size_t>{{peer, 3}});
  CHECK(breaks.repeated(Instant{40s}).size() == 1);
  CHECK(breaks.repeated(Instant{41s}).empty());
  breaks.on_disconnected(peer, Instant{50s});
  CHECK(breaks.repeated(Instant{50s}).empty());
}

TEST_CASE("dials that fail are no breaks, and a restart explains those before it") {
  FlapDetector breaks;
  breaks.on_connected(peer);
  for (int second = 0; second < 10; ++second) breaks.on_disconnected(peer, Instant{second * 1s});
  CHECK(breaks.repeated(Instant{10s}).empty());
  for (int second = 10; second < 12; ++second) {
    breaks.on_connected(peer);
    breaks.on_disconnected(peer, Instant{second * 1s});
  }
  CHECK(breaks.repeated(Instant{12s}).size() == 1);
  breaks.forget(peer);
  CHECK(breaks.repeated(Instant{12s}).empty());
}

TEST_CASE("the abandoned connections that a node finds after a freeze are one break") {
  FlapDetector breaks;
  for (int i = 0; i < 5; ++i) {
    breaks.on_connected(peer);
    breaks.on_disconnected(peer, Instant{10s + i * 10ms});
  }
  CHECK(breaks.repeated(Instant{11s}).empty());
}
