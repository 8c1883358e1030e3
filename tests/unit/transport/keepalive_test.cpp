#include "transport/keepalive.hpp"

#include <doctest/doctest.h>

namespace starling::connections_tests {

using namespace transport;
using Verdict = Keepalive::Verdict;

namespace {

/// A connection that is polled every 250 ms.
struct Watch {
  Verdict poll(std::int64_t sent = 0, std::int64_t arrived = 0) {
    if (has_requests) silence.on_sent(true);
    return silence.poll(now = now + 250ms, sent, arrived);
  }
  /// Returns the time until the connection is declared dead, capped at a minute.
  Duration until_given_up() {
    const Instant since = now;
    while (now - since < 1min)
      if (poll() == Verdict::give_up) break;
    return now - since;
  }

  bool has_requests = true;
  Instant now{1s};
  Keepalive silence{now};
};

}  // namespace

TEST_CASE_FIXTURE(Watch, "a connection that has answered once and is silent then is asked once, and given up") {
  CHECK(poll() == Verdict::ask);
  silence.on_bytes();
  silence.on_answer();
  CHECK(poll() == Verdict::none);
  CHECK(poll() == Verdict::ask);
  CHECK(poll() == Verdict::none);
  CHECK(until_given_up() == 1s);
}

TEST_CASE_FIXTURE(Watch, "an end that has never answered a question is not held to it") {
  CHECK(poll() == Verdict::ask);
  CHECK(until_given_up() == 1min);
}

TEST_CASE_FIXTURE(Watch, "while what is sent arrives, or anything is heard, a connection is not silent") {
  silence.on_answer();
  for (std::int64_t arrived = 0; arrived < 100; ++arrived) CHECK(poll(100, arrived) != Verdict::give_up);
  for (int i = 0; i < 100; ++i) {
    silence.on_bytes();
    CHECK(poll(1000, 100) != Verdict::give_up);
  }
  CHECK(until_given_up() < 2s);
}

TEST_CASE_FIXTURE(Watch, "a connection on which all arrives that is sent, and nothing comes back, is given up") {
  silence.on_answer();
  std::int64_t sent = 0;
  int looks = 0;
  while (poll(sent, sent - 10) != Verdict::give_up && ++looks < 100) sent += 100;
  CHECK(looks < 8);
}

TEST_CASE_FIXTURE(Watch, "a pause of the process counts as one poll interval") {
  silence.on_answer();
  poll();
  now = now + 1h;
  CHECK(poll() != Verdict::give_up);
}

TEST_CASE_FIXTURE(Watch, "an idle connection is not pinged, and its silence counts only from its next use") {
  has_requests = false;
  silence.on_answer();
  for (int i = 0; i < 100; ++i) CHECK(poll() == Verdict::none);
  CHECK(silence.unchecked_for() == 25s);
  SUBCASE("by a message") {
    silence.on_sent(false);
    CHECK(poll() == Verdict::ask);
  }
  SUBCASE("by a ping") { silence.on_ping(0); }
  CHECK(silence.unchecked_for() == 0s);
  CHECK(until_given_up() == 1250ms);
}

TEST_CASE_FIXTURE(Watch, "other input does not stand in for the answer to a ping") {
  has_requests = false;
  silence.on_answer();
  silence.on_ping(0);
  silence.on_bytes();
  CHECK(until_given_up() == 1750ms);
}

TEST_CASE_FIXTURE(Watch, "a connection stays in use for ten seconds after a client's request") {
  has_requests = false;
  silence.on_answer();
  silence.on_sent(true);
  for (int quarter = 0; quarter < 40; ++quarter) {
    silence.on_bytes();
    CHECK(silence.in_use());
    poll();
  }
  CHECK_FALSE(silence.in_use());
}

}  // namespace starling::connections_tests
