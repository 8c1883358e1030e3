#include <doctest/doctest.h>

#include "http_client.hpp"
#include "samples.hpp"

namespace starling::gateway::watch_test {

TEST_CASE("a watch is a get with a version, and waits for 30 s by default") {
  TestClient client;
  client.call(1, "atomic.watch", array("k", 0, map("bucket", "b")));
  const auto watch = client.newest<port::AtomicRequest>();
  CHECK((watch.key == ring::Key::make_atomic("b", "k") && watch.watched_version == 0U && watch.timeout == 30s));
  CHECK(watch.operation == wire::AtomicOperation{});
  CHECK(client.answer_with(port::AtomicReply{false, 8, "x"}) == R"([1,1,null,{"found":true,"value":"x","version":8}])");
  CHECK(client.answer_to(2, "atomic.watch", array("k")).contains("MALFORMED"));
  CHECK(client.answer_to(2, "atomic.watch", array("k", 1, map("timeout_ms", 60'001))).contains("INVALID"));

  http::HttpClient web;
  CHECK(http::status_of(web.send(http::request("GET /v1/watch/k"))) == 400);
  web.send(http::request("GET /v1/watch/k?version=7&timeout=1m"));
  CHECK(web.newest<port::AtomicRequest>().watched_version == 7U);
  CHECK(web.newest<port::AtomicRequest>().timeout == 1min);
}

TEST_CASE("a watch over HTTP takes its version in the quotes of an ETag") {
  http::HttpClient web;
  CHECK(http::status_of(web.send(http::request("GET /v1/watch/k?version=%2277"))) == 400);
  CHECK(http::status_of(web.send(http::request("GET /v1/watch/k?version=%22%22"))) == 400);
  web.send(http::request("GET /v1/watch/k?version=%227%22"));
  CHECK(web.newest<port::AtomicRequest>().watched_version == 7U);
}

TEST_CASE("waiting watches use neither the window nor the budget") {
  TestClient client;
  Budget& budget = client.gateway.budget;
  budget.observe(value_bytes_max);
  for (std::uint64_t msgid = 0; msgid < 1000; ++msgid) client.call(msgid, "atomic.watch", array("k", 1));
  CHECK((budget.used == 0 && budget.reads == 0 && client.session.in_flight() == 0 && !client.session.mid_message()));
  client.call(1000, "kv.get", array("k"));
  CHECK(client.asked.size() == 1001);
}

TEST_CASE("the values of watches leave half of the budget to other requests") {
  TestClient client;
  client.gateway.budget.limit = 10'000;
  for (const std::size_t bytes : {4000U, 6000U}) {
    client.call(1, "atomic.watch", array("k", 1));
    CHECK(client.answer_with(port::AtomicReply{false, 2, Bytes(bytes, 'x')}).contains("OVERLOADED") == (bytes > 5000));
  }
  client.gateway.budget.limit = 0;
  client.call(1, "atomic.watch", array("k", 1));
  CHECK(client.answer_with(port::AtomicReply{false, 2, "owner"}).contains("owner"));
}

TEST_CASE("a watch withholds the value from a user who lost the login or the grant while it waited") {
  for (const Sample& sample : SampleStore().samples()) {
    if (!sample.method->name.ends_with(".watch") || sample.bytes.starts_with("HEAD")) continue;
    for (const bool removed : {false, true}) {
      SampleStore store;
      store.secure();
      const auto session = store.connect(sample.via);
      std::vector<Asked> asked;
      session->feed(with_token(sample.via, sample.bytes, "stl_reader"), asked);
      for (ring::User& user : store.policy.users) user.grants = {.read = {"other"}};
      if (removed) store.policy.users.clear();
      store.gateway.access.set_policy(store.policy);
      int denials = 0;
      store.gateway.access.audit = [&](const AuditEvent& event) { denials += event.method == sample.method->name; };
      if (sample.method->has(protocol::collection))
        session->reply(asked.back().id, port::ScanReply{{{"secret", {"secret"}, "c"}}, "p"});
      else
        session->reply(asked.back().id, port::AtomicReply{false, 8, "secret"});
      Bytes output;
      session->take_output(output);
      CHECK(output.contains(removed ? "UNAUTHENTICATED" : "DENIED"));
      CHECK_FALSE(output.contains("secret"));
      CHECK(denials == 1);
    }
  }
}

}  // namespace starling::gateway::watch_test
