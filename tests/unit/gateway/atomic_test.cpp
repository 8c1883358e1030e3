#include <doctest/doctest.h>

#include "base/request_name.hpp"
#include "http_client.hpp"
#include "test_client.hpp"

namespace starling::gateway::atomic_test {

using Kind = wire::AtomicOperation::Kind;

std::string result_of(std::string_view method, const Packed& params, port::ClientReply reply) {
  TestClient client;
  client.call(1, method, params);
  REQUIRE(client.asked.size() == 1);
  return client.answer_with(std::move(reply));
}

TEST_CASE("an atomic operation is one request with all its options") {
  TestClient client;
  client.call(
      1, "atomic.put",
      array("k", "v",
            map("bucket", "b", "if_version", 4, "ttl_ms", 5, "keep_ttl", true, "request_id", 6, "timeout_ms", 7)));
  const auto put = client.newest<port::AtomicRequest>();
  CHECK((put.key == ring::Key::make_atomic("b", "k") && put.timeout == 7ms));
  CHECK(put.operation ==
        wire::AtomicOperation{
            .kind = Kind::put, .value = "v", .if_version = 4, .ttl_ms = 5, .keep_ttl = true, .request_id = 6});
  client.call(2, "atomic.put", array("k", "v", map("if_absent", true)));
  CHECK(client.newest<port::AtomicRequest>().operation.if_version == 0);
  client.call(3, "atomic.add", array("k", INT64_MIN));
  CHECK(client.newest<port::AtomicRequest>().operation.addend == INT64_MIN);
}

TEST_CASE("only an id of the exact form names a session, and every id keeps the hash of its text") {
  const auto decoded = [](const std::string& id) {
    TestClient client;
    client.call(1, "atomic.add", array("k", 1, map("request_id", id)));
    http::HttpClient web;
    web.send(http::request("POST /v1/atomic/k?add=1&request_id=" + id));
    const auto operation = client.newest<port::AtomicRequest>().operation;
    CHECK(operation == web.newest<port::AtomicRequest>().operation);
    CHECK(operation.request_id == request_of_words(id));
    return std::pair(operation.session, operation.sequence);
  };
  CHECK(decoded("starling-session:ann:17") == std::pair(request_of_words("ann"), std::uint64_t{17}));
  for (const std::string rest : {"", "ann", ":1", "ann:", "ann:0", "ann:01", "ann:1:2", "ann:18446744073709551616"})
    CHECK(decoded("starling-session:" + rest).first == 0);
  CHECK(decoded("ann:17").first == 0);
}

TEST_CASE("only a short value that needs an absent key can queue, and if_value takes it out") {
  TestClient client;
  const Packed queue = map("if_absent", true, "queue_ms", 9);
  for (const Packed& options :
       {map("queue_ms", 9), map("if_version", 1, "queue_ms", 9), map("if_absent", true, "queue_ms", 60'001)})
    CHECK(client.answer_to(1, "atomic.put", array("k", "v", options)).contains("INVALID"));
  CHECK(client.answer_to(1, "atomic.put", array("k", Bytes(257, 'x'), queue)).contains("INVALID"));
  CHECK(http::status_of(http::HttpClient().send(http::request("PUT /v1/atomic/k?queue=1s", "", "v"))) == 400);
  client.call(1, "atomic.put", array("k", Bytes(256, 'x'), queue));
  CHECK(client.newest<port::AtomicRequest>().operation.queue_ms == 9);
  for (const Bytes owner : {"ann", ""}) {
    client.call(2, "atomic.delete", array("k", map("if_value", owner)));
    CHECK(client.newest<port::AtomicRequest>().operation ==
          wire::AtomicOperation{.kind = Kind::remove, .value = owner, .if_value = true});
  }
}

TEST_CASE("receipts leave through atomic.scan_all, and return only through backup.atomic_put") {
  TestClient client;
  client.call(1, "atomic.scan_all", array(map("receipts", true)));
  CHECK(client.newest<port::ScanRequest>().receipts);
  const port::ScanReply page{{{.key = Bytes("b\0k", 3), .values = {"v"}, .version = 8, .receipts = "r"}}};
  CHECK(client.answer_with(page).contains(R"("version":8,"receipts":"r"})"));
  client.call(2, "backup.atomic_put", array("k", "v", map("receipts", bin("r"))));
  CHECK(client.newest<port::AtomicRequest>().operation.receipts == "r");
  CHECK(client.answer_to(3, "atomic.put", array("k", "v", map("receipts", bin("r")))).contains("INVALID"));
  CHECK(client.answer_to(4, "atomic.scan_all", array(map("receipts", true, "keys_only", true))).contains("INVALID"));
}

TEST_CASE("each atomic method has its result") {
  using Reply = port::AtomicReply;
  CHECK(result_of("atomic.get", array("k"), Reply{}) == R"([1,1,null,{"found":false,"value":null,"version":0}])");
  CHECK(result_of("atomic.put", array("k", "v"), Reply{true, 8, "", 5}) ==
        R"([1,1,null,{"applied":true,"version":8}])");
  CHECK(result_of("atomic.put", array("k", "v"), Reply{false, 8, "x", 5}) ==
        R"([1,1,null,{"applied":false,"found":true,"value":"x","version":8,"ttl_ms":5}])");
  CHECK(result_of("atomic.delete", array("k"), Reply{true}) == R"([1,1,null,{"applied":true}])");
  CHECK(result_of("atomic.delete", array("k"), Reply{false, 8, "x"}) ==
        R"([1,1,null,{"applied":false,"found":true,"value":"x","version":8}])");
  CHECK(result_of("atomic.add", array("k", 1), Reply{true, 8, "-3", 5}) ==
        R"([1,1,null,{"value":-3,"version":8,"ttl_ms":5}])");
  CHECK(result_of("atomic.add", array("k", 1), Reply{false, 8, "9223372036854775807"}).contains("INVALID"));
  const port::ScanReply page{
      {{.key = Bytes("b\0k", 3), .values = {"v"}, .ttls_ms = {5}, .version = 8, .deadlines = {9}}}};
  CHECK(result_of("atomic.scan_all", array(), page)
            .contains(R"([{"bucket":"b","key":"k","value":"v","version":8,"ttl_ms":5,"expires_ms":9}])"));
}

TEST_CASE("an atomic request that cannot be honoured is refused") {
  TestClient client;
  for (const Packed& options : {map("if_absent", true, "if_version", 3), map("w", 1), map("if_verison", 3),
                                map("ttl_ms", -1), map("ttl_ms", ring::ttl_ms_max + 1)})
    CHECK(client.answer_to(1, "atomic.put", array("k", "v", options)).contains("INVALID"));
  CHECK(
      client.answer_to(1, "atomic.put", array("k", Bytes(wire::atomic_value_bytes_max + 1, 'x'))).contains("INVALID"));
  CHECK(client.answer_to(1, "atomic.add", array("k", UINT64_MAX)).contains("INVALID"));
  CHECK(client.answer_to(1, "atomic.add", array("k", "1")).contains("MALFORMED"));
  CHECK(client.asked.empty());
}

TEST_CASE("atomic values count against the budget, but an applied write is always reported") {
  TestClient client;
  Budget& budget = client.gateway.budget;
  client.call(1, "atomic.put", array("k", Bytes(1000, 'x'), map("if_absent", true)));
  CHECK(budget.used >= 1000);
  client.call(2, "atomic.add", array("k", 1));
  budget.limit = budget.guaranteed = 0;
  CHECK(client.answer_with(port::AtomicReply{false, 1, "other"}).contains("OVERLOADED"));
  CHECK(client.answer_with(port::AtomicReply{true, 2, "1"}).contains(R"("value":1)"));
  CHECK(budget.reads == 0);
}

TEST_CASE("the conditions of HTTP become a version") {
  for (const auto& [header, version] : {std::pair{"If-None-Match: *\r\n", 0U},
                                        {"If-Match: \"7\"\r\n", 7U},
                                        {"If-Match: W/\"7\"\r\n", 7U},
                                        {"If-Match: 7\r\n", 7U}}) {
    http::HttpClient client;
    client.send(http::request("PUT /v1/atomic/k", header, "mine"));
    CHECK(client.newest<port::AtomicRequest>().operation.if_version == version);
    const std::string response = client.answer_with(port::AtomicReply{false, 8, "theirs"});
    CHECK(http::status_of(response) == 412);
    CHECK(http::field_of(response, "ETag") == "\"8\"");
    CHECK(response.contains(R"("value":"theirs")"));
  }
  for (const char* header : {"If-Match: *\r\n", "If-Match: \"1\", \"2\"\r\n", "If-None-Match: \"1\"\r\n",
                             "If-Match: \"1\"\r\nIf-None-Match: *\r\n"})
    CHECK(http::status_of(http::HttpClient().send(http::request("PUT /v1/atomic/k", header, "v"))) == 400);
}

TEST_CASE("HTTP refuses an oversized atomic value before its body, and an add without an integer") {
  CHECK(http::status_of(http::HttpClient().send(http::request("PUT /v1/atomic/k", "Content-Length: 1048577\r\n"))) ==
        413);
  for (const std::string query : {"", "add", "add=1.5", "add=9223372036854775808", "add=1&w=1"})
    CHECK(http::status_of(http::HttpClient().send(http::request("POST /v1/atomic/k?" + query))) == 400);
}

TEST_CASE("an atomic value that imitates a manifest is returned as it is") {
  const Bytes imitation = format::large::wrap({format::large::Manifest{{}, 9'000'000, 1000}, {}});
  http::HttpClient client;
  client.send(http::request("GET /v1/atomic/k"));
  CHECK(client.answer_with(port::AtomicReply{false, 8, imitation}).ends_with(imitation));
  CHECK(result_of("atomic.scan", array(), port::ScanReply{{{.key = "k", .values = {imitation}, .version = 8}}})
            .contains(imitation));
}

}  // namespace starling::gateway::atomic_test
