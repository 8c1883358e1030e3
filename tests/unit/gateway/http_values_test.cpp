#include <doctest/doctest.h>

#include "base/base64.hpp"
#include "base/request_name.hpp"
#include "http_client.hpp"

using namespace starling;
using namespace starling::gateway::http;

namespace {

std::string read_answer(const port::GetReply& reply, std::string_view fields = {}) {
  HttpClient client;
  client.send(request("GET /v1/kv/k", fields));
  return client.answer_with(reply);
}

/// Refused before the node is asked.
std::string bad_request(std::string_view line, std::string_view fields = {}) {
  HttpClient client;
  const std::string answer = client.send(request(line, fields));
  CHECK(client.asked.empty());
  CHECK(status_of(answer) == 400);
  return answer;
}

}  // namespace

TEST_CASE("a key is what follows the last slash of the route, with any bytes") {
  HttpClient client;
  client.send(request("GET /v1/kv/a/b%2Fc%00%ff+d?bucket=x+y%2B&r=1&timeout=500ms"));
  const auto& get = client.newest<port::GetRequest>();
  CHECK(get.key.key() == std::string_view("a/b/c\0\xff+d", 9));
  CHECK(get.key.bucket() == "x y+");
  CHECK(get.r.number == 1);
  CHECK(get.timeout == 500ms);
}

TEST_CASE("a value comes as it is, with what a write needs to replace it") {
  const std::string answer = read_answer({{"v\n"}, "\x01\x02\x03"});
  CHECK(status_of(answer) == 200);
  CHECK(body_of(answer) == "v\n");
  CHECK(field_of(answer, "Starling-Context") == "AQID");
  CHECK(field_of(answer, "Content-Type") == "text/plain; charset=utf-8");
  CHECK(field_of(read_answer({{"\xff"}, "c"}), "Content-Type") == "application/octet-stream");
}

TEST_CASE("a browser never runs a stored value as a page of this server") {
  const std::string answer = read_answer({{"<script>alert(1)</script>"}, "c"});
  CHECK(field_of(answer, "Content-Type") == "text/plain; charset=utf-8");
  CHECK(field_of(answer, "X-Content-Type-Options") == "nosniff");
  CHECK(has(field_of(answer, "Content-Security-Policy"), "sandbox"));
}

TEST_CASE("an absent key is 404, with a context that covers a delete") {
  const std::string answer = read_answer({{}, "c"});
  CHECK(status_of(answer) == 404);
  CHECK(field_of(answer, "Starling-Context") == "Yw==");
}

TEST_CASE("siblings come all together, as JSON or in parts") {
  const port::GetReply siblings{{"a", "\xff"}, "c"};
  const std::string json = read_answer(siblings);
  CHECK(status_of(json) == 300);
  CHECK(body_of(json) == "{\"values\":[\"a\",{\"base64\":\"/w==\"}],\"context\":\"Yw==\"}\n");
  const std::string parts = read_answer(siblings, "Accept: multipart/mixed\r\n");
  CHECK(status_of(parts) == 300);
  const std::string type = field_of(parts, "Content-Type");
  const std::string boundary = "--" + std::string(type.substr(type.find('=') + 1));
  CHECK(body_of(parts) == boundary + "\r\nContent-Type: text/plain; charset=utf-8\r\n\r\na\r\n" + boundary +
                              "\r\nContent-Type: application/octet-stream\r\n\r\n\xff\r\n" + boundary + "--\r\n");
}

TEST_CASE("a client that asks for JSON gets one value in the same shape as siblings") {
  CHECK(body_of(read_answer({{"a"}, "c"}, "Accept: application/json\r\n")) ==
        "{\"values\":[\"a\"],\"context\":\"Yw==\"}\n");
}

TEST_CASE("a part of a value is served") {
  const auto part = [](std::string_view range, std::string_view more = {}) {
    const std::string answer =
        read_answer({{"0123456789"}, "c"}, "Range: " + std::string(range) + "\r\n" + std::string(more));
    return std::to_string(status_of(answer)) + " " + std::string(body_of(answer));
  };
  CHECK(part("bytes=2-4") == "206 234");
  CHECK(part("bytes=8-") == "206 89");
  CHECK(part("bytes=-3") == "206 789");
  CHECK(part("bytes=5-100") == "206 56789");
  CHECK(part("bytes=10-").starts_with("416 "));
  CHECK(part("bytes=1-2,4-5") == "200 0123456789");
  CHECK(part("bytes=3-1") == "200 0123456789");
  CHECK(part("bytes=2-4", "If-Range: \"other\"\r\n") == "200 0123456789");
}

TEST_CASE("an unchanged value is not sent again") {
  const std::string etag(field_of(read_answer({{"a"}, "c"}), "ETag"));
  const std::string again = read_answer({{"a"}, "d"}, "If-None-Match: " + etag + "\r\n");
  CHECK(status_of(again) == 304);
  CHECK(body_of(again).empty());
  CHECK(status_of(read_answer({{"b"}, "c"}, "If-None-Match: " + etag + "\r\n")) == 200);
}

TEST_CASE("a write with a context replaces what was read, and tells the next one") {
  HttpClient client;
  client.send(request("PUT /v1/kv/k?w=all&request_id=7", "Starling-Context: AQID\r\n", "v"));
  const auto& put = client.newest<port::PutRequest>();
  CHECK(put.context == "\x01\x02\x03");
  CHECK(put.w.kind == port::QuorumLevel::Kind::all);
  CHECK(put.request_id != 0);
  const std::string answer = client.answer_with(port::PutReply{.siblings = 1, .context = "c", .stand_ins = {}});
  CHECK(field_of(answer, "Starling-Context") == "Yw==");
  CHECK(body_of(answer) == "{\"siblings\":1,\"context\":\"Yw==\"}\n");
}

TEST_CASE("a write without a context says when it made a sibling") {
  HttpClient client;
  client.send(request("POST /v1/kv/k", "Content-Type: application/x-www-form-urlencoded\r\n", "a=b&c"));
  CHECK(client.newest<port::PutRequest>().value == "a=b&c");
  CHECK(!client.newest<port::PutRequest>().context);
  CHECK(body_of(client.answer_with(port::PutReply{.siblings = 2, .context = {}, .stand_ins = {}})) ==
        "{\"siblings\":2}\n");
}

TEST_CASE("a write in doubt is told from one that did not happen, and names who has it") {
  HttpClient client;
  client.send(request("DELETE /v1/kv/k"));
  CHECK(client.newest<port::PutRequest>().tombstone);
  const std::string answer = client.answer_with(port::Failure{{ErrorCode::in_doubt, "1 of 2"}, {NodeId{5}}});
  CHECK(status_of(answer) == 503);
  CHECK(has(answer, R"("name":"IN_DOUBT")"));
  CHECK(has(answer, R"("acked":["0000000000000005"])"));
}

TEST_CASE("a conditional write reads first, and replaces only what it has read") {
  const std::string etag(field_of(read_answer({{"old"}, "c"}), "ETag"));
  HttpClient client;
  client.send(request("PUT /v1/kv/k", "If-Match: " + etag + "\r\n", "new"));
  CHECK(client.newest<port::GetRequest>().key.key() == "k");
  CHECK(client.answer_with(port::GetReply{{"old"}, "seen"}).empty());
  CHECK(client.newest<port::PutRequest>().value == "new");
  CHECK(client.newest<port::PutRequest>().context == "seen");
  CHECK(status_of(client.answer_with(port::PutReply{.siblings = 1, .context = "d", .stand_ins = {}})) == 200);

  client.send(request("PUT /v1/kv/k", "If-Match: " + etag + "\r\n", "new"));
  CHECK(status_of(client.answer_with(port::GetReply{{"other"}, "seen"})) == 412);
  client.send(request("PUT /v1/kv/k", "If-None-Match: *\r\n", "first"));
  CHECK(status_of(client.answer_with(port::GetReply{{"there"}, "seen"})) == 412);
  CHECK(client.asked.empty());
}

TEST_CASE("a retry whose precondition fails is in doubt, because its first attempt may be the cause") {
  HttpClient client;
  client.send(request("PUT /v1/kv/k?request_id=7&retry_age=1s", "If-None-Match: *\r\n", "first"));
  CHECK(client.answer_with(port::GetReply{{"first"}, "seen"}).contains("IN_DOUBT"));
}

TEST_CASE("the time in which a retry's body arrives counts toward its age") {
  HttpClient client;
  Instant now;
  client.gateway.now = [&] { return now; };
  const std::string retry = request("PUT /v1/kv/k?request_id=7&retry_age=1s", {}, "value");
  client.send(retry.substr(0, retry.size() - 1));
  now = Instant{40s};
  client.send(retry.substr(retry.size() - 1));
  CHECK(client.newest<port::PutRequest>().delay_ms == 40'000);
}

TEST_CASE("the keys of a bucket come page by page, with their values or without") {
  const port::ScanReply page{{{"a", {"1"}, "c"}, {"ab", {"2", "3"}, "d"}}, "next"};
  HttpClient client;
  client.send(request("GET /v1/kv?prefix=a&limit=2&after=AQID"));
  const auto& scan = client.newest<port::ScanRequest>();
  CHECK(scan.prefix == "a");
  CHECK(scan.limit == 2);
  CHECK(scan.cursor == "\x01\x02\x03");
  CHECK(body_of(client.answer_with(page)) ==
        R"({"items":[{"key":"a","values":["1"],"context":"Yw=="},{"key":"ab","values":["2","3"],"context":"ZA=="}],)"
        R"("after":"bmV4dA=="})"
        "\n");
  client.send(request("GET /v1/kv?keys=1"));
  CHECK(body_of(client.answer_with(page)) == R"({"items":[{"key":"a"},{"key":"ab"}],"after":"bmV4dA=="})"
                                             "\n");
}

TEST_CASE("a slip in the address is refused, and named") {
  CHECK(has(bad_request("GET /v1/kv/k?buket=b"), "'buket'"));
  CHECK(has(bad_request("GET /v1/kv/k?timeout=2"), "500ms"));
  CHECK(has(bad_request("GET /v1/kv/k?r=0"), "r must be from 1 to 16"));
  CHECK(has(bad_request("GET /v1/kv/%zz"), "%25"));
  CHECK(has(bad_request("GET /v1/kv/k?bucket=a&bucket=b"), "twice"));
  CHECK(has(bad_request("DELETE /v1/kv/k", "Starling-Context: ?\r\n"), "BAD_CONTEXT"));
  CHECK(has(bad_request("DELETE /v1/kv/" + std::string(4097, 'k')), "4096"));
}

TEST_CASE("a value is wrapped only for a client that prefers JSON, and never with raw") {
  for (const std::string accept : {"application/json, text/plain, */*", "application/json;q=0", "text/html"})
    CHECK(body_of(read_answer({{"a"}, "c"}, "Accept: " + accept + "\r\n")) == "a");
  CHECK(has(read_answer({{"a"}, "c"}, "Accept: Application/JSON, */*; q=0.5\r\n"), "\"values\""));
  CHECK(field_of(read_answer({{"a"}, "c"}), "Vary") == "Accept");
  HttpClient client;
  client.send(request("GET /v1/kv/k?raw", "Accept: application/json\r\n") + request("GET /get?key=k&raw=1"));
  CHECK(body_of(client.answer_with(port::GetReply{{"a"}, "c"})) == "a");
  CHECK(status_of(client.answer_with(port::GetReply{{"a", "b"}, "c"})) == 409);
}

TEST_CASE("an ETag that a proxy has weakened still matches") {
  const std::string weak = "W/" + field_of(read_answer({{"a"}, "c"}), "ETag") + "\r\n";
  CHECK(status_of(read_answer({{"a"}, "c"}, "If-None-Match: \"x\", " + weak)) == 304);
  CHECK(status_of(read_answer({{"a"}, "c"}, "If-Match: " + weak)) == 200);
  CHECK(status_of(read_answer({{"b"}, "c"}, "If-Match: " + weak)) == 412);
}

TEST_CASE("a page of a list keeps its bucket and content types as the body of a batch") {
  const Bytes typed = format::large::wrap({Bytes("[]"), "application/json"});
  HttpClient lister;
  lister.send(request("GET /v1/kv?bucket=z"));
  const std::string page(body_of(lister.answer_with(port::ScanReply{{{"k", {typed}, "c"}}, ""})));
  const auto write_of = [&](std::string_view line) {
    HttpClient client;
    client.send(request(line, "", page));
    return client.newest<port::PutRequest>();
  };
  CHECK(write_of("POST /v1/batch/delete").key.bucket() == "z");
  CHECK(write_of("POST /v1/batch/delete?bucket=y").key.bucket() == "y");
  CHECK(write_of("POST /v1/batch/put").value == typed);
}

TEST_CASE("Content-Encoding means nothing without a body") {
  CHECK(status_of(read_answer({{"a"}, "c"}, "Content-Encoding: gzip\r\n")) == 200);
}

TEST_CASE("a parameter of /fetch is refused with the address that takes it") {
  CHECK(has(HttpClient().send(request("POST /fetch?bucket=z", "", "[]")), "/v1/batch/get"));
}

TEST_CASE("a single-use request id keeps its meaning in a query") {
  const auto id_of = [](const std::string& text) {
    HttpClient client;
    client.send(request("PUT /v1/kv/k?replace=1&request_id=" + text, "", "v"));
    return client.newest<port::PutRequest>().request_id;
  };
  CHECK(id_of("12375891776014123009") == (single_write | 1));
  CHECK(id_of("0xabc0000000000001") == (single_write | 1));
  CHECK(id_of("7") == request_of_words("7"));
}
