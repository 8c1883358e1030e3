// The answers under /v2. tests/golden/results.txt has the shape of each document.

#include <doctest/doctest.h>

#include "gateway/http/json/results.hpp"
#include "http_client.hpp"
#include "samples.hpp"

namespace starling::gateway::http::v2_test {

std::string answer(std::string_view line, port::ClientReply reply, std::string_view fields = {}) {
  HttpClient client;
  client.send(request(line, fields));
  return client.answer_with(std::move(reply));
}

Json json_in(std::string_view response) { return Json::parse(body_of(response)); }

TEST_CASE("v2: a read is JSON under 200, whatever it finds and the client accepts") {
  for (const char* accept : {"", "Accept: text/plain\r\n", "Accept: multipart/mixed\r\n"})
    for (std::size_t count = 0; count < 3; ++count) {
      const std::string response = answer("GET /v2/kv/k", port::GetReply{std::vector<Bytes>(count, ""), "c"}, accept);
      CHECK(status_of(response) == 200);
      CHECK(json_in(response)["values"].size() == count);
    }
}

TEST_CASE("v2: a read honours conditions") {
  const port::GetReply read{{"v"}, "c"};
  const std::string etag = field_of(answer("GET /v2/kv/k", read), "ETag");
  for (const char* line : {"GET /v2/kv/k", "GET /v2/raw/k"}) {
    CHECK(status_of(answer(line, read, "If-None-Match: " + etag + "\r\n")) == 304);
    CHECK(answer(line, read, "If-Match: \"other\"\r\n").contains("CONDITION_FAILED"));
  }
  CHECK(body_of(answer("GET /v2/raw/k", read, "Accept: application/json\r\n")) == "v");
}

TEST_CASE("v2: a preview ends before a character that does not fit") {
  CHECK(answer("GET /v2/kv/k?preview=2", port::GetReply{{"aé", "é", "\xff\xff\xff"}, "c"})
            .contains(R"([{"size":3,"text":"a","truncated":true},{"size":2,"text":"é"},)"
                      R"({"size":3,"base64":"//8=","truncated":true}])"));
}

TEST_CASE("v2: a request that would be misunderstood is refused") {
  const auto batch = [](const char* value) {
    return request("POST /v2/batch/put", {}, fmt::format(R"([{{"key":"k","value":{}}}])", value));
  };
  for (const std::string& bytes :
       {request("GET /v2/kv/"), request("DELETE /v2/items/?collection=c"), request("GET /v2/kv/a?key=b"),
        request("GET /v2/kv/-?key="), request("GET /v1/kv/-?key=a"), request("PUT /v2/kv/k?ttl=0s"),
        request("PATCH /v2/kv/k?ttl=0"), request("GET /v2/kv/k?preview=0"), request("GET /v2/kv/k?preview=x"),
        request("GET /v2/kv/k", "Range: bytes=0-1\r\n"), request("POST /v2/atomic/k?add=1", "If-Match: 1\r\n"),
        batch(R"("v","ttl_ms":0)"), batch(R"({"text":"v","truncated":true})"), batch(R"({"path":"/v2/large/x"})"),
        batch(R"({"text":"v","base64":"AA=="})")}) {
    CAPTURE(bytes);
    HttpClient client;
    CHECK(client.send(bytes).starts_with("HTTP/1.1 400"));
    CHECK(client.asked.empty());
  }
}

TEST_CASE("v2: the writer of a bucket can read the large value that has failed a condition") {
  SampleStore store;
  store.secure();
  const auto ask = [&](const std::string& bytes) {
    return store.exchange(Caller::Via::http, with_token(Caller::Via::http, bytes, "stl_writer"));
  };
  const std::string path =
      json_in(ask(request("PUT /v2/kv/film", "If-None-Match: *\r\n")))["current"]["values"][0]["path"];
  CHECK(body_of(ask(request("GET " + path))).size() == store.manifest.bytes);
}

TEST_CASE("v2: a member's URL is one that the client can use") {
  const auto url_of = [](const char* http, const char* peer, const char* client, const char* fields = "") {
    const port::MemberInfo self{.update = {.peer = *parse_address("192.0.2.1:2")}, .self = true};
    const port::MemberInfo other{{.peer = *parse_address(peer), .client = *parse_address(client), .http = http}, true};
    const Json url =
        json_in(answer("GET /v2/members", port::RingReply{{}, {self, other}}, fields))["members"][0].at("url");
    return url.is_null() ? "none" : url.get<std::string>();
  };
  CHECK(url_of("", "192.0.2.2:2", "192.0.2.3:1") == "none");
  CHECK(url_of("db.example:3", "192.0.2.2:2", "192.0.2.3:1") == "http://db.example:3");
  CHECK(url_of("0.0.0.0:3", "192.0.2.2:2", "192.0.2.3:1") == "http://192.0.2.3:3");
  CHECK(url_of("0.0.0.0:3", "192.0.2.2:2", "127.0.0.1:1") == "http://192.0.2.2:3");
  CHECK(url_of("0.0.0.0:3", "192.0.2.2:2", "[2001:db8::1]:1") == "http://192.0.2.2:3");
  CHECK(url_of("[::]:3", "192.0.2.2:2", "[2001:db8::1]:1") == "http://[2001:db8::1]:3");
  CHECK(url_of("127.0.0.1:3", "192.0.2.2:2", "192.0.2.2:1") == "none");
  CHECK(url_of("127.0.0.1:3", "192.0.2.1:12", "192.0.2.1:11") == "http://127.0.0.1:3");
  CHECK(url_of("127.0.0.1:3", "192.0.2.1:12", "192.0.2.1:11", "Via: proxy\r\n") == "none");
}

TEST_CASE("JSON text is escaped as the JSON library does it") {
  for (int byte = 0; byte < 256; ++byte) {
    const Bytes text = "é" + Bytes(2, static_cast<char>(byte)) + "z";
    JsonText json;
    write_as(json, results::Text(), text);
    CHECK(json.text == to_text(Json(text)));
  }
}

}  // namespace starling::gateway::http::v2_test
