#include <doctest/doctest.h>

#include "http_client.hpp"
#include "samples.hpp"

namespace starling::gateway::expiry_test {

/// Returns the puts that reach the core for one request.
std::vector<port::PutRequest> puts_for(SampleStore store, Caller::Via via, const Bytes& bytes) {
  std::vector<port::PutRequest> puts;
  store.trouble = [&](const port::ClientRequest& asked) -> std::optional<Error> {
    if (const auto* put = std::get_if<port::PutRequest>(&asked)) puts.push_back(*put);
    return std::nullopt;
  };
  store.exchange(via, bytes);
  return puts;
}

TEST_CASE("every put passes ttl and replace on, and leaves both to the bucket otherwise") {
  const SampleStore store;
  for (const Sample& sample : store.samples()) {
    if (sample.method->permission != Permission::write || !sample.method->has(protocol::replace)) continue;
    CAPTURE(sample.bytes);
    const auto plain = puts_for(store, sample.via, sample.bytes);
    REQUIRE(!plain.empty());
    CHECK((!plain.back().ttl_ms && !plain.back().replace));
    if (sample.via == Caller::Via::text || (sample.route && sample.route->format == Format::pairs)) continue;
    const auto puts =
        puts_for(store, sample.via,
                 sample.route ? inserted(sample.bytes, " HTTP/", "ttl=10m&replace=1")
                              : store.rpc_request(*sample.method, map("ttl_ms", 600'000, "replace", true)));
    REQUIRE(!puts.empty());
    CHECK((puts.back().ttl_ms == 600'000 && puts.back().replace == true && !puts.back().context));
  }
}

TEST_CASE("only the manifest of a large value expires, and its chunks have the bucket's w") {
  SampleStore store;
  const QuorumLevel all{QuorumLevel::Kind::all};
  store.gateway.access.set_policy({.buckets = {{"b", {.w = all}}}});
  auto puts =
      puts_for(store, Caller::Via::http, http::request("PUT /v1/kv/k?bucket=b&ttl=1s&replace", "", noise(70'000)));
  REQUIRE(puts.size() > 700);
  const auto manifest = std::ranges::find_if(puts, [](const auto& put) { return put.key.key() == "k"; });
  REQUIRE(manifest != puts.end());
  CHECK((manifest->ttl_ms == 1000 && manifest->replace == true));
  puts.erase(manifest);
  CHECK(std::ranges::all_of(puts, [&](const port::PutRequest& put) {
    return !put.ttl_ms && !put.replace && (put.key.kind != ring::KeyKind::chunk || put.w == all);
  }));
}

TEST_CASE("options that contradict each other, and times without a unit, are refused") {
  TestClient client;
  CHECK(client.answer_to(1, "kv.put", array("k", "v", map("replace", true, "context", "c"))).contains("INVALID"));
  CHECK(client.answer_to(1, "kv.mput", array(list({array("k", "v", "c")}), map("replace", true))).contains("INVALID"));
  CHECK(client.answer_to(1, "kv.put", array("k", "v", map("ttl_ms", 1, "expires_ms", 2))).contains("INVALID"));
  CHECK(client.answer_to(1, "kv.touch", array("k", 1, map("ttl_ms", 2))).contains("INVALID"));
  CHECK(client.answer_to(1, "kv.touch", array("k", map())).contains("MALFORMED ttl_ms"));
  CHECK(client.answer_to(1, "bucket.set", array("b", map("conflicts", "last"))).contains("INVALID"));
  for (const char* line : {"PUT /v1/kv/k?ttl=10", "PUT /v1/kv/k?ttl=-1s", "PUT /v1/kv/k?ttl=40000d", "PATCH /v1/kv/k",
                           "DELETE /v1/kv/k?ttl=1s", "GET /v1/kv/k?ttl=1s", "POST /v1/uploads?key=k&ttl=1s"})
    CHECK(http::status_of(http::HttpClient().send(http::request(line))) == 400);
  for (const char* item : {R"({"key":"k","value":"v","context":"AA=="})", R"({"key":"k","values":["a","b"]})",
                           R"({"key":"k","value":"v","ttl_ms":-1})", R"({"key":"k","value":"v","ttls_ms":[1,2]})"})
    CHECK(http::status_of(http::HttpClient().send(http::request("POST /v1/batch/put?replace", "", item))) == 400);
}

TEST_CASE("a batch item with a bare deadline is told to use an array") {
  const auto request = http::request("POST /v1/batch/put", "", R"({"key":"k","value":"v","expires_ms":77})");
  CHECK(http::HttpClient().send(request).contains("must be an array"));
}

TEST_CASE("the items of an HTTP batch keep their own times, and their siblings") {
  const auto puts = puts_for({}, Caller::Via::http, http::request("POST /v1/batch/put?ttl=9ms", "", R"([
      {"key":"a","value":"v"}, {"key":"b","value":"v","ttl_ms":5}, {"key":"c","values":["v","w"],"ttls_ms":[null,6]},
      {"key":"d","values":["v"],"expires_ms":[77]}])"));
  std::vector<std::uint64_t> ttls;
  for (const port::PutRequest& put : puts) ttls.push_back(put.ttl_ms.value());
  REQUIRE(ttls == std::vector<std::uint64_t>{9, 5, 0, 6, 0});
  CHECK(puts.back().expires == 77);
  CHECK((!puts[1].replace && puts[2].replace == false && puts[3].replace == false));
}

TEST_CASE("a touch takes its time by position or as an option") {
  TestClient client;
  client.call(1, "kv.touch", array("k", 5));
  CHECK(client.newest<port::TouchRequest>().ttl_ms == 5);
  CHECK(client.answer_with(port::PutReply{.siblings = 1}) == R"([1,1,null,{"found":true}])");
  client.call(1, "kv.touch", array("k", map("ttl_ms", 6, "bucket", "b", "w", 2)));
  const auto touch = client.newest<port::TouchRequest>();
  CHECK((touch.ttl_ms == 6 && touch.key.bucket() == "b" && touch.w.number == 2));
  CHECK(client.answer_with(port::PutReply{}) == R"([1,1,null,{"found":false}])");
}

TEST_CASE("reads tell the time left of each value, and of the key if all expire") {
  TestClient client;
  client.call(1, "kv.get", array("k"));
  CHECK(
      client.answer_with(port::GetReply{.values = {"a", "b"}, .ttls_ms = {5, 0}}).ends_with(R"("ttls_ms":[5,null]}])"));
  client.call(1, "kv.get", array("k"));
  CHECK(client.answer_with(port::GetReply{.values = {"a", "b"}, .ttls_ms = {5, 7}}).ends_with(R"([5,7],"ttl_ms":7}])"));
  client.call(1, "kv.scan", array());
  const Bytes manifest = format::large::wrap({format::large::Manifest{{}, 9'000'000, 1000}, {}});
  const std::string page = client.answer_with(
      port::ScanReply{{{.key = "k", .values = {manifest, "b"}, .ttls_ms = {7, 5}, .deadlines = {17, 15}}}});
  CHECK(page.contains(R"("ttls_ms":[5],"expires_ms":[15],"ttl_ms":7,"large")"));
  CHECK(page.contains(R"("ttl_ms":7,"expires_ms":17})"));
}

}  // namespace starling::gateway::expiry_test
