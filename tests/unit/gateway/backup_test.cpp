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
    return client.newest<port::ScanRequest>().r;
  };
  CHECK(level_of_scan("kvcli", map("limit", 1000)) == port::complete_read);
  CHECK(level_of_scan("kvcli", map("r", "one")).kind == QuorumLevel::Kind::one);
  CHECK(level_of_scan("starling-cpp", map("limit", 1000)) == QuorumLevel());
}

TEST_CASE("a content type cannot inject an HTTP header") {
  TestClient client;
  const auto options = map("content_type", "text/plain\r\nSet-Cookie: a=b");
  CHECK(client.answer_to(1, "kv.put", array("k", "v", options)).find("control characters") != std::string::npos);
}
