#include <doctest/doctest.h>

#include "http_client.hpp"

using namespace starling;
using namespace starling::gateway::http;

TEST_CASE("a request may come in any pieces") {
  const std::string bytes = request("PUT /v1/kv/k", "", "value");
  for (std::size_t cut = 1; cut < bytes.size(); ++cut) {
    CAPTURE(cut);
    HttpClient client;
    CHECK(client.send(bytes.substr(0, cut)).empty());
    CHECK(client.session.mid_message());
    CHECK(client.send({}).empty());
    client.send(bytes.substr(cut));
    CHECK(client.newest<port::PutRequest>().value == "value");
    CHECK(!client.session.mid_message());
    CHECK(status_of(client.answer_with(port::PutReply{.siblings = 1, .context = "c", .stand_ins = {}})) == 200);
    CHECK(!client.session.closing());
  }
}

TEST_CASE("requests that are sent ahead are answered in order, one after the other") {
  HttpClient client;
  client.send(request("GET /v1/kv/a") + request("GET /v1/kv/b") + request("GET /healthz"));
  REQUIRE(client.asked.size() == 1);
  CHECK(client.newest<port::GetRequest>().key.key() == "a");
  CHECK(!client.session.wants_input());
  CHECK(body_of(client.answer_with(port::GetReply{{"1"}, "c"})) == "1");
  REQUIRE(client.asked.size() == 1);
  CHECK(client.newest<port::GetRequest>().key.key() == "b");
  const std::string rest = client.answer_with(port::GetReply{{"2"}, "c"});
  CHECK(has(rest, "\r\n\r\n2HTTP/1.1 200 OK"));
  CHECK(rest.ends_with("ok\n"));
  CHECK(client.session.wants_input());
}

TEST_CASE("a chunked body is understood, as curl -T - sends it") {
  HttpClient client;
  client.send(
      "PUT /v1/kv/k HTTP/1.1\r\nHost: 127.0.0.1\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n");
  CHECK(client.newest<port::PutRequest>().value == "abcde");
}

TEST_CASE("a client that asks first is told to go on, or why not, before it sends the body") {
  HttpClient client;
  const std::string asks = "Expect: 100-continue\r\nContent-Length: 5\r\n";
  CHECK(client.send(request("PUT /v1/kv/k", asks)) == "HTTP/1.1 100 Continue\r\n\r\n");
  client.send("value");
  CHECK(client.newest<port::PutRequest>().value == "value");

  HttpClient wrong;
  CHECK(status_of(wrong.send(request("PUT /v1/kv/k?buket=b", asks))) == 400);
  CHECK(wrong.session.closing());
  HttpClient large;
  CHECK(status_of(large.send(request("POST /v1/batch/put", "Expect: 100-continue\r\nContent-Length: 8388609\r\n"))) ==
        413);
  CHECK(large.session.closing());
}

TEST_CASE("a body without a declared length is refused where it grows too large") {
  HttpClient client;
  const std::string answer = client.send(request("POST /v1/batch/put", "Transfer-Encoding: chunked\r\n") +
                                         "800001\r\n" + std::string(0x800001, ' '));
  CHECK(status_of(answer) == 413);
  CHECK(client.session.closing());
}

TEST_CASE("HTTP/1.0 ends with its answer, unless the client asks otherwise") {
  HttpClient client;
  CHECK(has(client.send("GET /healthz HTTP/1.0\r\n\r\n"), "Connection: close"));
  CHECK(client.session.closing());
  HttpClient patient;
  CHECK(has(patient.send("GET /healthz HTTP/1.0\r\nConnection: keep-alive\r\n\r\n"), "Connection: keep-alive"));
  CHECK(!patient.session.closing());
}

TEST_CASE("the answer to HEAD has the length of the value, and not the value") {
  HttpClient client;
  client.send(request("HEAD /v1/kv/k"));
  const std::string answer = client.answer_with(port::GetReply{{"value"}, "c"});
  CHECK(has(answer, "Content-Length: 5\r\n"));
  CHECK(body_of(answer).empty());
}

TEST_CASE("what is no HTTP, or too much of it, gets one last answer") {
  HttpClient client;
  CHECK(status_of(client.send("\x94 nonsense\r\n\r\n")) == 400);
  CHECK(client.session.closing());
  CHECK(client.send(request("GET /healthz")).empty());
  HttpClient talkative;
  CHECK(status_of(talkative.send(request("GET /healthz", "X: " + std::string(40'000, 'x') + "\r\n"))) == 431);
  HttpClient two_lengths;
  CHECK(status_of(two_lengths.send(request("PUT /v1/kv/k", "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n"))) ==
        400);
}

TEST_CASE("a request to switch to another protocol is answered in this one") {
  HttpClient client;
  CHECK(status_of(client.send(request("GET /healthz", "Connection: Upgrade\r\nUpgrade: h2c\r\n"))) == 200);
}

TEST_CASE("the driver's refusals come as responses") {
  HttpClient slow;
  slow.send("GET /v1/kv/k HTT");
  slow.session.refuse({ErrorCode::timed_out, "too slow"});
  CHECK(status_of(slow.take()) == 408);
  HttpClient surplus;
  surplus.session.refuse({ErrorCode::overloaded, "too many connections"});
  CHECK(status_of(surplus.take()) == 503);
  CHECK(surplus.session.closing());
}

TEST_CASE("an overload says how long to wait, in whole seconds and in milliseconds") {
  HttpClient client;
  client.send(request("GET /v1/kv/a"));
  const std::string answer = client.answer_with(port::Failure{{ErrorCode::overloaded, "the disk", 240}, {}});
  CHECK(status_of(answer) == 503);
  CHECK(has(answer, "Retry-After: 1\r\n"));
  CHECK(has(body_of(answer), R"("retry_after_ms":240)"));
}

TEST_CASE("a batch with an Idempotency-Key that is in doubt after an overload still says how long to wait") {
  HttpClient client;
  client.send(request("POST /v2/batch/put", "Idempotency-Key: a\r\n", R"([{"key": "a", "value": "1"}])"));
  const std::string answer = client.answer_with(port::Failure{{ErrorCode::overloaded, "the disk", 1240}, {}});
  CHECK(has(body_of(answer), "IN_DOUBT"));
  CHECK(field_of(answer, "Retry-After") == "2");
}

TEST_CASE("a client that closes its side with its last request is answered") {
  HttpClient client;
  client.send(request("GET /v1/kv/a") + request("GET /v1/kv/b"));
  CHECK(client.session.end(client.asked));
  CHECK(!client.session.closing());
  CHECK(body_of(client.answer_with(port::GetReply{{"1"}, "c"})) == "1");
  CHECK(!client.session.closing());
  CHECK(body_of(client.answer_with(port::GetReply{{"2"}, "c"})) == "2");
  CHECK(client.session.closing());

  HttpClient idle;
  idle.send(request("GET /healthz"));
  CHECK(!idle.session.end(idle.asked));
  HttpClient gone_halfway;
  gone_halfway.send("GET /v1/kv/k HTT");
  CHECK(!gone_halfway.session.end(gone_halfway.asked));
}

TEST_CASE("broken chunks, bare CR and nameless headers are refused, whichever llhttp parses them") {
  const std::string chunked = request("PUT /v1/kv/k", "Transfer-Encoding: chunked\r\n");
  std::vector<std::string> broken{"GET /v1/kv/k HTTP/1.1\rX\r\n\r\n", "GET /v1/kv/k HTTP/1.1\r\n\rX\n"};
  for (const char* body :
       {"1\r\naXX0\r\n\r\n", "1\rXa\r\n0\r\n\r\n", "1\na\n0\n\n", "1 x\r\na\r\n0\r\n\r\n", "0\r\nIf-Match: *\r\n\r\n"})
    broken.push_back(chunked + body);
  for (const char* line : {":\r\n", "A : b\r\n", "A: b\rC: d\r\n", "A: b\r\n folded\r\n", "Host: twice\r\n"})
    broken.push_back(request("PUT /v1/kv/k", line));
  for (const std::string& bytes : broken) {
    CAPTURE(bytes);
    HttpClient client;
    CHECK(status_of(client.send(bytes)) == 400);
    CHECK((client.session.closing() && client.asked.empty()));
  }
  CHECK(status_of(HttpClient().send(request("PUT /v1/kv/k", "Transfer-Encoding: gzip, chunked\r\n"))) == 501);
  for (const std::string& endless : {std::string(40'000, '\n'), chunked + "1;" + std::string(40'000, 'x')})
    CHECK(status_of(HttpClient().send(endless)) == 431);
}

TEST_CASE("raw UTF-8 in the target, bare LF in the head, chunk extensions and trailers are accepted") {
  HttpClient client;
  client.gateway.wall_time = [] { return WallTime{784'111'777'000}; };
  client.send("\r\nPUT /v1/kv/São HTTP/1.1\nTransfer-Encoding: Chunked\n\n1;a=b\r\nv\r\n0\r\nX-Sum: 1\r\n\r\n");
  CHECK(client.newest<port::PutRequest>().key.key() == "São");
  CHECK(field_of(client.answer_with(written), "Date") == "Sun, 06 Nov 1994 08:49:37 GMT");
}
