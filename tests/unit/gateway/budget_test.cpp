#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

#include "http_client.hpp"
#include "samples.hpp"

using namespace starling;
using namespace starling::gateway;

TEST_CASE("a batch reads fewer keys at a time the larger the values are, and stops when its answer is full") {
  for (const std::size_t size : {1, 4000}) {
    TestClient client({.in_flight_pause_bytes = 32'000, .output_bytes_max = 100'000});
    client.call(1, "kv.mget", array(list(std::vector<Packed>(1000, bin("k")))));
    std::size_t reads = 0;
    std::size_t most = 0;
    std::string answer;
    for (; !client.asked.empty(); ++reads, client.send({})) {
      most = std::max(most, client.asked.size());
      answer = client.answer_with(port::GetReply{{Bytes(size, 'v')}, "c"});
    }
    CHECK(most == (size == 1 ? 32 : 8));
    CHECK((size == 1 ? reads == 1000 : reads < 40));
    CHECK(answer.contains("OVERLOADED") == (size > 1));
    CHECK(client.gateway.budget.used == 0);
  }
}

TEST_CASE("a batch does not wait for a thousand timeouts") {
  TinyStore store;
  store.trouble = [](const port::ClientRequest&) { return Error{ErrorCode::timed_out, "late"}; };
  op::Batch batch;
  batch.items.assign(1000, op::Get{store.key});
  CHECK(store.run<Done>("kv.mget", batch));
  CHECK(store.requests <= 64);
}

TEST_CASE("all protocols share one budget, and small requests pass when it is spent") {
  SampleStore store;
  store.gateway.budget = {.limit = 3000, .guaranteed = 500};
  const Bytes value(2000, 'v');
  const std::vector<std::pair<Caller::Via, Bytes>> large_requests{
      {Caller::Via::text, "PUT k " + value},
      {Caller::Via::text, "GET k"},
      {Caller::Via::http, http::request("PUT /v1/kv/a", "", value)},
      {Caller::Via::msgpack, request(1, "kv.put", array("b", value))},
      {Caller::Via::msgpack, request(1, "kv.put", array("b", value)).substr(0, 1900)}};
  for (const auto& [via, bytes] : large_requests) CHECK_FALSE(store.exchange(via, bytes).contains("OVERLOADED"));
  {
    ChannelClient waiting(store.gateway, store);
    waiting.channel.submit({&method_named("kv.put"), {}, op::Put{store.key, Bytes(3000, 'v')}});
    for (const auto& [via, bytes] : large_requests) CHECK(store.exchange(via, bytes).contains("OVERLOADED"));
    CHECK(store.exchange(Caller::Via::text, "PUT small v") == "OK\n");
  }
  CHECK(store.gateway.budget.used == 0);
}

TEST_CASE("readers of a big value on many connections are admitted before it is read") {
  TinyStore store;
  store.gateway.budget = {.limit = 3000, .guaranteed = 500};
  REQUIRE(store.run<port::PutReply>("kv.put", op::Put{store.key, Bytes(1000, 'v')}));
  std::list<ChannelClient> clients;
  std::size_t reads = 0;
  for (int i = 0; i < 10; ++i) {
    clients.emplace_back(store.gateway, store).channel.submit({&method_named("kv.get"), {}, op::Get{store.key}});
    reads += clients.back().poll().size();
  }
  CHECK(reads == 3);
  CHECK(store.run<port::GetReply>("kv.get", op::Get{*ring::Key::make("", "small")}));
}
