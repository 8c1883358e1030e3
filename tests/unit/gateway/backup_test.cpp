#include <doctest/doctest.h>

#include "port/complete_read.hpp"
#include "test_client.hpp"

using namespace starling;
using namespace starling::gateway;

TEST_CASE("backup.read takes a partition and gives each key with its state, in parts") {
  TestClient client;
  client.call(1, "backup.read", array(7, map("cursor", bin("at"), "r", 1)));
  const auto request = client.newest<port::BackupScanRequest>();
  CHECK(request.partition == PartitionId{7});
  CHECK(request.cursor == "at");
  const port::BackupReply page{.items = {{.key = "k", .states = {"1", "2"}, .live = 3}}, .cursor = "more"};
  CHECK(client.answer_with(page) == R"([1,1,null,{"items":[["k",["1","2"],3]],"cursor":"more"}])");
}

TEST_CASE("backup.write gives a key and its state back as they were read") {
  TestClient client;
  const auto key = *ring::Key::make("b", "k");
  client.call(1, "backup.write", array(bin(key.bytes), bin("state")));
  const auto request = client.newest<port::RestoreRequest>();
  CHECK(request.key == key);
  CHECK(request.state == "state");
  CHECK(client.answer_with(port::PutReply{}) == R"([1,1,null,{"siblings":0}])");
  client.call(3, "backup.write", array(bin(key.bytes), bin("state"), map("rewind", 2, "beside", true)));
  CHECK(client.newest<port::RewindRequest>().index == 1);
  CHECK(client.newest<port::RewindRequest>().as_sibling);
  CHECK(client.answer_to(2, "backup.write", array(bin("no key"), bin("state"))).find("MALFORMED") != std::string::npos);
}

TEST_CASE("backup.put keeps the deadline, whatever the bucket's defaults") {
  TestClient client;
  client.call(1, "backup.put", array(bin(ring::Key::make("b", "k")->bytes), "v", map("expires_ms", 99)));
  const auto put = client.newest<port::PutRequest>();
  CHECK((put.expires == 99 && put.ttl_ms == 0 && put.replace == false));
}

TEST_CASE("an older program cannot take a backup that would lack atomic keys or bucket defaults") {
  TestClient client;
  port::BackupReply page;
  SUBCASE("atomic keys") { page.items.push_back({.key = ring::Key::make_atomic("", "k")->bytes}); }
  SUBCASE("defaults") { client.gateway.access.set_policy({.buckets = {{"cache", {.ttl_ms = 1}}}}); }
  client.call(1, "backup.read", array(7));
  CHECK(client.answer_with(page).contains("a newer kvcli"));
  client.call(2, "backup.read", array(7, map("format", 3)));
  CHECK(client.answer_with(page).starts_with("[1,2,null,"));
}

TEST_CASE("the export of an older kvcli reads as many replicas as a backup") {
  const auto level_of_scan = [](const char* program, const auto& options) {
    TestClient client;
    client.call(1, "hello", array(map("client", program)));
    client.answer_with(port::InfoReply{});
    client.call(2, "kv.scan_all", array(options));
    if (client.newest<port::ScanRequest>().items) {
      client.answer_with(port::ScanReply{});
      client.send("");
    }
    return client.newest<port::ScanRequest>().r;
  };
  CHECK(level_of_scan("kvcli", map("limit", 1000)) == port::complete_read);
  CHECK(level_of_scan("kvcli", map("r", "one")).kind == QuorumLevel::Kind::one);
  CHECK(level_of_scan("starling-cpp", map("limit", 1000)) == QuorumLevel());
}

namespace {

/// The connection of an older kvcli.
struct OlderKvcli : TestClient {
  explicit OlderKvcli(bool asks_info) {
    call(1, "hello", array(map("client", "kvcli")));
    answer_with(port::InfoReply{});
    if (!asks_info) return;
    call(2, "node.info", array(map()));
    answer_with(port::InfoReply{});
  }
  /// Also collects the next request of a scan that has several.
  std::string answer_with(port::ClientReply reply) {
    const std::string answer = TestClient::answer_with(std::move(reply));
    send("");
    return answer;
  }
  void scan(BytesView cursor = "") { call(3, "kv.scan", array(map("bucket", "b", "cursor", bin(cursor)))); }

  const port::ScanReply expiring{.items = {{.key = "k", .values = {"v"}, .ttls_ms = {5}, .deadlines = {9}}}};
};

}  // namespace

TEST_CASE("the export of a kvcli before 0.4.0 is refused where it would omit atomic keys or deadlines") {
  OlderKvcli client(true);
  client.scan();
  REQUIRE(client.newest<port::ScanRequest>().atomic);
  CHECK(client.newest<port::ScanRequest>().bucket == "b");
  SUBCASE("an atomic key") {
    client.answer_with(port::ScanReply{.cursor = "more"});
    CHECK(client.answer_with(port::ScanReply{.items = {{.key = "lock", .version = 1}}}).contains("a newer kvcli"));
  }
  SUBCASE("an item") {
    client.answer_with(port::ScanReply{});
    CHECK(client.newest<port::ScanRequest>().items);
    CHECK(client.answer_with(port::ScanReply{.items = {{.key = "1"}}}).contains("sorted collections"));
  }
  SUBCASE("a deadline") {
    client.answer_with(port::ScanReply{});
    client.answer_with(port::ScanReply{});  // nor items
    CHECK(client.newest<port::ScanRequest>().r == port::complete_read);
    CHECK(client.answer_with(client.expiring).contains("a newer kvcli"));
  }
  SUBCASE("a deadline on a later page, at another node") {
    client.answer_with(port::ScanReply{});
    client.answer_with(port::ScanReply{});  // nor items
    CHECK(client.answer_with(port::ScanReply{.cursor = "more"}).contains("\xebmore"));
    OlderKvcli other(false);
    other.scan("\xebmore");
    CHECK(other.newest<port::ScanRequest>().cursor == "more");
    CHECK(other.answer_with(other.expiring).contains("a newer kvcli"));
  }
}

TEST_CASE("the backup and the export of 0.4.0 are refused where they would omit items") {
  OlderKvcli client(false);
  const port::BackupReply page{.items = {{.key = ring::Key::make_item("b", "chat", "1")->bytes}}};
  for (const int format : {3, 4}) {
    client.call(2, "backup.read", array(7, map("format", format)));
    CHECK(client.answer_with(page).contains("sorted collections") == (format == 3));
  }
  for (const char* method : {"kv.scan_all", "atomic.scan"}) {
    client.call(3, method, array(map("limit", 1000)));
    client.answer_with(port::ScanReply{.cursor = "more"});
    CHECK(client.newest<port::ScanRequest>().items);
    CHECK(client.answer_with(port::ScanReply{.items = {{.key = "1"}}}).contains("sorted collections"));
    client.call(4, method, array(map("limit", 1000)));
    client.answer_with(port::ScanReply{});
    CHECK_FALSE(client.newest<port::ScanRequest>().items);
    CHECK(client.answer_with(port::ScanReply{}).starts_with("[1,4,null,"));
  }
}

TEST_CASE("a listing of an older kvcli, and an export of 0.4.0, show values with deadlines") {
  OlderKvcli client(false);
  client.scan();
  CHECK(client.answer_with(client.expiring).starts_with("[1,3,null,"));
}

TEST_CASE("a content type cannot inject an HTTP header") {
  TestClient client;
  const auto options = map("content_type", "text/plain\r\nSet-Cookie: a=b");
  CHECK(client.answer_to(1, "kv.put", array("k", "v", options)).find("control characters") != std::string::npos);
}
