#include "transport/packet_loss.hpp"

#include <doctest/doctest.h>

namespace starling::connections_tests {

using namespace transport;

TEST_CASE("a few packets that were sent again say nothing, many say how many get lost") {
  PacketLoss loss;
  loss.add(Instant{100s}, {.sent = 5, .again = 2});
  CHECK_FALSE(loss.percent(Instant{100s}));
  loss.add(Instant{101s}, {.sent = 5, .again = 1});
  CHECK(loss.percent(Instant{101s}) == 30);
  loss.add(Instant{102s}, {.sent = 90, .again = 0});
  CHECK_FALSE(loss.percent(Instant{102s}));
}

TEST_CASE("a packet that is sent again and again without an answer says that some never arrive, for ten seconds") {
  PacketLoss loss;
  loss.add(Instant{100s}, {.sent = 1000, .again = 1, .unanswered_retries = 1});
  CHECK_FALSE(loss.is_black_hole(Instant{100s}));
  loss.add(Instant{101s}, {.sent = 0, .again = 1, .unanswered_retries = 2});
  CHECK(loss.is_black_hole(Instant{101s}));
  loss.add(Instant{102s}, {.sent = 1000, .again = 0, .unanswered_retries = 0});
  CHECK(loss.is_black_hole(Instant{110s}));
  CHECK_FALSE(loss.is_black_hole(Instant{112s}));
}

TEST_CASE("a network that has stopped to lose packets is well ten seconds later") {
  PacketLoss loss;
  loss.add(Instant{100s}, {.sent = 10, .again = 5});
  loss.add(Instant{106s}, {.sent = 10, .again = 0});
  CHECK(loss.percent(Instant{106s}) == 25);
  CHECK_FALSE(loss.percent(Instant{110s}));
  loss.add(Instant{111s}, {.sent = 10, .again = 0});
  CHECK_FALSE(loss.percent(Instant{111s}));
}

}  // namespace starling::connections_tests
