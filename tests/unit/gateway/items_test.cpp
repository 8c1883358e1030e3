#include <doctest/doctest.h>

#include "http_client.hpp"
#include "visit.hpp"

namespace starling::gateway::items_test {

/// A writer's connection to a store whose collection "c" has the items "1000" to "1999".
struct Filled : Visit {
  Filled() : Visit(Caller::Via::msgpack) {
    for (int i = 1000; i < 2000; ++i) keys[ring::collection_prefix("", "c") + std::to_string(i)] = {{"v", ++writes}};
    log_in("stl_writer");
  }

  /// Returns the response as text.
  std::string call(std::string_view method, const Packed& params) {
    Bytes output = serve(request(1, method, params));
    while (output.empty()) {
      session->feed({}, asked);
      REQUIRE((!asked.empty() && asked.size() <= in_flight_max));
      output = serve({});
    }
    std::ostringstream text;
    show(text, msgpack::unpack(output.data(), output.size()).get());
    return text.str();
  }
  std::string clear(const Packed& options = map()) { return call("item.delete_range", array("c", options)); }
  /// Fails the core requests after the next `served`.
  void fail_after(std::size_t served, ErrorCode code) {
    trouble = [this, code, last = requests + served](const port::ClientRequest&) {
      return requests > last ? std::optional(Error{code, "planned"}) : std::nullopt;
    };
  }

  std::size_t in_flight_max = 256;
};

TEST_CASE("items: a query's range is the intersection of its bounds and prefix") {
  TestClient client;
  client.call(1, "item.query", array("c", map("bucket", "b", "prefix", "m", "start", "m5", "reverse", true)));
  CHECK(client.newest<port::QueryRequest>().range ==
        ring::ItemRange{ring::collection_prefix("b", "c"), "m5", "n", true});
  CHECK(client.answer_with(port::ScanReply{{{"m6", {"v"}, "x"}}, "next"}) ==
        R"([1,1,null,{"items":[{"key":"m6","values":["v"],"context":"x"}],"cursor":"next"}])");
  client.call(1, "item.count", array("c", map("prefix", "m", "end", "b")));
  CHECK(client.newest<port::QueryRequest>().range.empty());
  CHECK(client.newest<port::QueryRequest>().shows == port::QueryRequest::Shows::count);
  CHECK(client.answer_with(port::ScanReply{{}, {}, 7}) == R"([1,1,null,{"count":7,"cursor":""}])");
}

TEST_CASE("items: a packed page is sent like any other, and contexts are signed only if they are sent") {
  format::ItemPage page;
  page.push_back({.sort_key = "a", .object = "head\xff", .value = "\xff"});
  page.push_back({.sort_key = "bb", .object = "head"});
  page.contexts = "xxyy";
  const port::ScanReply packed{.cursor = "next", .packed = Boxed(page)};
  const port::ScanReply listed{{{"a", {"\xff"}, "xx"}, {"bb", {""}, "yy"}}, "next"};
  const auto responses = [](const port::ScanReply& reply) {
    TestClient client;
    client.call(1, "item.query", array("c"));
    CHECK((client.newest<port::QueryRequest>().packs && client.newest<port::QueryRequest>().contexts));
    http::HttpClient web;
    web.send(http::request("GET /v1/items?collection=c"));
    return client.answer_with(reply) + web.answer_with(reply);
  };
  CHECK(responses(packed) == responses(listed));
  CHECK(payload_of(port::ClientReply(packed)) == payload_of(port::ClientReply(listed)));

  TestClient client;
  client.call(1, "item.query", array("c", map("keys_only", true)));
  CHECK_FALSE(client.newest<port::QueryRequest>().contexts);
}

TEST_CASE("items: invalid names, ranges and sizes never reach the core") {
  TestClient client;
  const auto refuses = [&](const char* method, const Packed& params) {
    return client.answer_to(1, method, params).contains("INVALID");
  };
  for (const char* method : {"item.query", "item.count", "item.watch", "item.delete_range"}) {
    CHECK((refuses(method, array("")) && refuses(method, array(Bytes(4096, 'c')))));
    for (const Packed& options : {map("end", ""), map("start", "b", "end", "a"), map("prefix", Bytes(4097, 'p')),
                                  map("bucket", ring::reserved_bucket), map("bucket", port::every_bucket)})
      CHECK(refuses(method, array("c", options)));
  }
  for (const char* bound : {"prefix", "start"}) CHECK(refuses("item.delete_range", array("c", map(bound, ""))));
  const Bytes too_large(protocol::item_value_bytes_max + 1, 'v');
  CHECK(refuses("item.put", array("c", "k", too_large)));
  CHECK(refuses("item.mput", array("c", array(array("a", "v"), array("k", too_large)))));
  CHECK(refuses("item.get", array("c", "")));
  CHECK(
      refuses("kv.upload_commit", array(bin(encode(large::UploadToken{.key = *ring::Key::make_item("", "c", "k")})))));
  CHECK(client.asked.empty());

  const auto status = [](const auto&... parts) {
    return http::status_of(http::HttpClient().send(http::request(parts...)));
  };
  CHECK(status("PUT /v1/items/k?collection=c", "", too_large) == 413);
  CHECK(status("POST /v1/batch/items?collection=c", "", R"({"key":"k","value":")" + too_large + "\"}") == 400);
  CHECK(status("POST /v1/batch/put", "", R"({"collection":"c","key":"k","value":"v"})") == 400);
  for (const char* line : {"DELETE /v1/items", "DELETE /v1/items/k", "DELETE /v1/kv/k?collection=c"})
    CHECK(status(line) == 400);
}

TEST_CASE("items: a value is stored in one piece, and stays plain if it imitates a manifest") {
  SampleStore store;
  for (const Bytes& value : {noise(protocol::item_value_bytes_max), format::large::wrap({store.manifest, {}})}) {
    const auto before = store.writes;
    store.exchange(Caller::Via::http, http::request("PUT /v1/items/film?collection=film", "If-Match: *\r\n", value));
    CHECK(store.writes == before + 1);
    CHECK(store.exchange(Caller::Via::http, http::request("GET /v1/items/film?collection=film")).ends_with(value));
    CHECK(store.exchange(Caller::Via::msgpack, request(1, "item.query", array("film"))).contains(bin(value).bytes));
  }
}

TEST_CASE("items: a miss does not look for an atomic key") {
  TestClient client;
  client.gateway.access.set_policy({.upgrade = ring::Upgrade::to_0_4});
  client.call(1, "item.touch", array("c", "k", 5));
  CHECK(client.answer_with(port::PutReply{.unchanged = true}) == R"([1,1,null,{"found":false}])");
}

TEST_CASE("items: a watch waits outside the window and marks deletes, and a scan names collections") {
  TestClient client;
  client.call(1, "item.watch", array("c", map("position", "p", "keys_only", true)));
  const auto watch = client.newest<port::ItemWatchRequest>();
  CHECK((watch.position == "p" && watch.names_only && watch.timeout == 30s && client.session.in_flight() == 0));
  CHECK(client.answer_with(port::ScanReply{{{.key = "a"}, {.key = "b", .deleted = true}}, "q"}) ==
        R"([1,1,null,{"items":[{"key":"a"},{"key":"b","deleted":true}],"position":"q"}])");
  CHECK(client.answer_to(1, "item.watch", array("c", map("position", "p", "from_now", true))).contains("INVALID"));

  http::HttpClient web;
  web.send(http::request("GET /v1/collections/watch?collection=c&position=+w=="));
  CHECK(web.newest<port::ItemWatchRequest>().position == "\xfb");

  client.call(1, "item.scan_all", array(map("keys_only", true)));
  CHECK(client.newest<port::ScanRequest>().items);
  CHECK(client.answer_with(port::ScanReply{{{.key = ring::join_names("b", "k"), .collection = "c"}}, ""})
            .contains(R"({"bucket":"b","collection":"c","key":"k"})"));
}

TEST_CASE("items: a range delete writes with the contexts that it read, and counts only live items") {
  http::HttpClient web;
  web.send(http::request("DELETE /v1/items?collection=c&w=3"));
  CHECK(web.newest<port::QueryRequest>().for_write.value().number == 3);
  web.answer_with(port::ScanReply{{}, "first"});
  web.answer_with(port::ScanReply{{{.key = "j", .context = "in doubt", .deleted = true}}, "next"});
  CHECK(web.newest<port::PutRequest>().context == "in doubt");
  web.answer_with(port::PutReply{});
  CHECK(web.newest<port::QueryRequest>().cursor == "next");
  web.answer_with(port::ScanReply{{{"k", {}, "seen"}}, ""});
  const auto put = web.newest<port::PutRequest>();
  CHECK((put.key == ring::Key::make_item("", "c", "k") && put.tombstone && put.context == "seen" && put.w.number == 3));
  CHECK(web.answer_with(port::PutReply{}).contains(R"({"deleted":1,"after":""})"));
}

TEST_CASE_FIXTURE(Filled, "items: a range delete covers its range with few requests in flight, and is audited") {
  CHECK(clear(map("start", "1010", "end", "1900")).contains(R"({"deleted":890,"cursor":""})"));
  CHECK(audited.back() == "clear writer item.delete_range []");
  gateway.users.limits.requests = 8;
  in_flight_max = 4;
  CHECK(clear().contains(R"({"deleted":110,"cursor":""})"));
}

TEST_CASE_FIXTURE(Filled, "items: a range delete that has to stop returns a cursor") {
  const auto before = requests;
  SUBCASE("half the timeout") {
    gateway.now = [&] { return Instant{} + (requests > before ? 1s : 0s); };
  }
  SUBCASE("the user's rate") { gateway.users.limits.rate = 10; }
  SUBCASE("a failed query") { fail_after(17, ErrorCode::timed_out); }
  SUBCASE("a lost grant") {
    user("writer").grants = {};
    trouble = [&](const port::ClientRequest&) {
      gateway.access.set_policy(policy);
      return std::nullopt;
    };
  }
  CHECK(clear().contains(R"({"deleted":16,"cursor":"1015"})"));
}

TEST_CASE_FIXTURE(Filled, "items: a failed range delete is in doubt unless it deleted nothing") {
  for (const std::size_t served : {0U, 1U}) {
    fail_after(served, ErrorCode::unavailable);
    CHECK(clear() == R"([1,1,"UNAVAILABLE planned",null])");
  }
  fail_after(1, ErrorCode::in_doubt);
  CHECK(clear().contains("IN_DOUBT the range delete stopped after 0 done and 16 in doubt"));
  fail_after(4, ErrorCode::unavailable);
  CHECK(clear().contains("IN_DOUBT the range delete stopped after 3 done and 0 in doubt"));
}

TEST_CASE("items: the status names a collection only to readers of its bucket") {
  for (const std::string user : {"monitor", "admin"}) {
    Visit visit(Caller::Via::msgpack);
    visit.log_in("stl_" + user);
    visit.send(request(1, "cluster.status", array()));
    port::StatusReply status;
    auto& collection = status.collections.emplace_back();
    collection.name = "secret";
    collection.excess = "too large";
    visit.session->reply(visit.asked.back().id, status);
    const Bytes output = visit.take();
    CHECK((output.contains("collections") && output.contains("too large")));
    CHECK(output.contains("secret") == (user == "admin"));
  }
}

}  // namespace starling::gateway::items_test
