#include <doctest/doctest.h>

#include "test_client.hpp"

namespace starling::gateway {
namespace {

struct TimedClient : TestClient {
  TimedClient() {
    gateway.now = [this] { return now; };
  }

  /// Sends a put at this reading of the client's clock. Returns the response if it is refused.
  std::string put(Duration sent, Duration arrives) {
    now = Instant{arrives};
    session.feed(array(2, "clock", array(sent / 1ms)).bytes, asked);
    return answer_to(1, "kv.put", array("key", "value"));
  }
  std::uint64_t delay_ms() { return std::get<port::PutRequest>(asked.back().request).delay_ms; }

  Instant now;
};

TEST_CASE_FIXTURE(TimedClient, "clock: a write carries its time in transit") {
  put(5s, 1s);  // the client took long to connect
  CHECK(delay_ms() == 0);
  put(6s, 5s);
  CHECK(delay_ms() == 2999);
  put(9s, 5s);
  CHECK(delay_ms() == 0);
}

TEST_CASE("clock: the wait behind the connection's earlier requests counts against the timeout") {
  const auto after_waiting = [](Duration wait, bool dates_reads) {
    TimedClient client;
    client.put(0s, 0s);
    if (dates_reads) client.session.feed(array(2, "clock", array(0)).bytes, client.asked);
    const std::size_t window = ChannelLimits().in_flight_pause;
    for (std::size_t sent = 0; sent < window; ++sent) client.call(2, "kv.get", array("key", map("timeout_ms", 1000)));
    REQUIRE(client.asked.size() == window);
    client.now = Instant{wait};
    for (std::size_t i = 1; i < window; ++i) client.session.reply(client.asked[i].id, port::GetReply{});
    client.session.feed({}, client.asked);
    const bool is_refused = client.take_bytes().contains("OVERLOADED");
    REQUIRE(client.asked.size() == window + (is_refused ? 0 : 1));
    return is_refused ? -1 : client.newest<port::GetRequest>().timeout.value() / 1ms;
  };
  CHECK(after_waiting(300ms, true) == 700);
  CHECK(after_waiting(600ms, true) == -1);
  CHECK(after_waiting(600ms, false) == 1000);
}

TEST_CASE_FIXTURE(TimedClient, "clock: a late atomic write is judged like a retry of that age") {
  const auto age_at = [&](Duration arrives) {
    put(0s, arrives);
    answer_to(2, "atomic.put", array("key", "value", map("request_id", 7)));
    return std::get<port::AtomicRequest>(asked.back().request).operation.retry_age_ms;
  };
  CHECK(age_at(10ms) == std::nullopt);
  CHECK(age_at(80s) == 80'000);
}

TEST_CASE_FIXTURE(TimedClient, "clock: a slow clock is no delay") {
  put(240h - 2min, 240h);
  CHECK(delay_ms() == 0);
}

TEST_CASE_FIXTURE(TimedClient,
                  "clock: a first attempt that is held back until all may have forgotten it does not run") {
  CHECK(put(1s, 5min).contains("IN_DOUBT"));
  CHECK(asked.empty());
  CHECK(session.closing());
}

TEST_CASE_FIXTURE(TimedClient, "clock: a client that sends no readings has no delay") {
  now = Instant{1h};
  answer_to(1, "kv.put", array("key", "value"));
  CHECK(delay_ms() == 0);
}

}  // namespace
}  // namespace starling::gateway
