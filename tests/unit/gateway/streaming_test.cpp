#include <string>
#include <utility>

#include <doctest/doctest.h>

#include "format/large/chunks.hpp"
#include "http_client.hpp"
#include "samples.hpp"

using namespace starling;
using namespace starling::gateway;

namespace {

/// An HTTP connection that has requested a value of 1 GB.
struct LongDownload : http::HttpClient {
  LongDownload() {
    send(http::request("GET /v1/kv/k"));
    answer_with(port::GetReply{
        {format::large::wrap({format::large::Manifest{{}, 1'000'000'000, format::large::chunk_bytes}, {}})}, "c"});
  }

  const port::GetReply chunk{{Bytes(format::large::chunk_bytes, 'x')}, "c"};
};

}  // namespace

TEST_CASE("values of any size stream through HTTP and the text port, however their bytes are cut") {
  const Bytes value = noise(70'000);
  for (const std::size_t piece : {61, 5000, 100'000}) {
    SampleStore store;
    CHECK(store.exchange(Caller::Via::text, "PUT film\n" + value, piece) == "OK\n");
    CHECK(store.exchange(Caller::Via::text, "GET film\n") == value);
    const Bytes pipelined = http::request("PUT /v1/kv/k", "", value) + http::request("HEAD /v1/kv/k") +
                            http::request("GET /v1/kv/k") + http::request("GET /healthz");
    const Bytes output = store.exchange(Caller::Via::http, pipelined, piece);
    CHECK(output.contains("Content-Length: 70000\r\nConnection: keep-alive\r\n\r\nHTTP/1.1 200"));
    CHECK(output.contains("\r\n\r\n" + value + "HTTP/1.1 200"));
    CHECK(output.ends_with("ok\n"));
  }
}

TEST_CASE("a client waits with its body while the node is busy, and a failure ends the connection at once") {
  http::HttpClient client;
  client.send(http::request("PUT /v1/kv/k", "Content-Length: 100000000\r\n") + "first bytes");
  CHECK_FALSE(client.session.wants_input());
  const std::string answer = client.answer_with(port::Failure{{ErrorCode::disk_full, "full"}, {}});
  CHECK(http::status_of(answer) == 507);
  CHECK(answer.contains("Connection: close"));
  CHECK(client.session.closing());
}

TEST_CASE("a long response is made no faster than the client reads") {
  LongDownload client;
  while (!client.asked.empty()) {
    for (const Asked& one : std::exchange(client.asked, {})) client.session.reply(one.id, client.chunk);
    client.session.feed({}, client.asked);
  }
  CHECK(client.session.unread_bytes() < 9 * format::large::chunk_bytes);
  CHECK_FALSE(client.session.wants_input());
  client.take();
  CHECK((client.session.wants_input() && client.session.mid_message()));
}

TEST_CASE("a response that cannot be completed closes the connection, and nothing is added to it") {
  for (const bool by_driver : {false, true}) {
    LongDownload client;
    CHECK(http::status_of(client.answer_with(client.chunk)) == 200);
    if (by_driver) client.session.refuse({ErrorCode::timed_out, "too slow"});
    CHECK(client.answer_with(port::Failure{{ErrorCode::storage_failed, "broken"}, {}}).empty());
    CHECK(client.session.closing());
  }
}

TEST_CASE("a client that closes its side after a long body is answered") {
  SampleStore store;
  http::HttpClient client;
  client.send(http::request("PUT /v1/kv/k", "If-None-Match: *\r\n", Bytes(70'000, 'v')));
  CHECK(client.session.end(client.asked));
  std::string answer;
  while (!client.asked.empty()) answer += client.answer_with(store.answer(client.asked.front().request));
  CHECK(http::status_of(answer) == 200);
  CHECK(client.session.closing());
}
