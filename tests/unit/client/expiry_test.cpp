#include "scripted_node.hpp"

namespace starling::client {
namespace {

using namespace std::chrono_literals;

constexpr const char* stored_alone = R"({"siblings": 1})";

/// Returns the options of the write by which update() follows this read.
nlohmann::json options_of_update(const char* read, const api::WriteOptions& options = {}) {
  ScriptedNode script({read, stored_alone});
  const auto slow_change = [](const auto&) {
    std::this_thread::sleep_for(20ms);
    return "2";
  };
  REQUIRE(client_of({script.node.address()}).update("k", api::Client::Merge::largest(), slow_change, options));
  return script.params(1).back();
}

TEST_CASE("a write sends only the options that its caller named, and an overwrite does not read") {
  ScriptedNode script({stored_alone});
  api::Client client = client_of({script.node.address()});
  REQUIRE(client.put("k", "v"));
  CHECK(script.options(0) == "{}");
  REQUIRE(client.set("k", "v", {.ttl = 2s, .replace = true}));
  CHECK(script.options(1) == R"({"replace":true,"ttl_ms":2000})");
  client.mput(std::vector<api::PutItem>{{"a", "v"}, {.key = "b", .ttl = 0s}}, {.ttl = 3s});
  CHECK(script.options(2) == R"({"ttl_ms":3000})");
  CHECK(script.options(3) == R"({"ttl_ms":0})");
  api::Client::BulkWriter(client, {.ttl = 4s, .replace = true}).set("k", "v");
  CHECK(script.options(4) == R"({"replace":true,"ttl_ms":4000})");
}

TEST_CASE("a node without expiry is not sent options that it would ignore") {
  FakeNode node("a", one_sibling);
  node.lack_expiry();
  api::Client client = client_of({node.address()});
  for (const auto& options : std::vector<api::WriteOptions>{{.ttl = 1s}, {.replace = true}, {.expires_ms = 1}}) {
    const auto written = client.put("k", "v", options);
    REQUIRE_FALSE(written);
    CHECK(written.error().code == api::ErrorCode::unsupported);
  }
  CHECK(node.requests() == 0);
  CHECK(client.put("k", "v", {.ttl = 0s, .replace = false}));
}

TEST_CASE("an update keeps the key's deadline unless it is given a ttl") {
  const char* expiring = R"({"values": ["1"], "ttl_ms": 600000})";
  const int kept = options_of_update(expiring).at("ttl_ms");
  CHECK((kept > 500'000 && kept <= 599'980));
  CHECK(options_of_update(expiring, {.ttl = 5s}).at("ttl_ms") == 5000);
  CHECK(options_of_update(R"({"values": ["1"], "ttl_ms": 5})").at("ttl_ms") == 1);  // 0 would mean never
  CHECK(options_of_update(R"({"values": ["1"]})").at("ttl_ms") == 0);
  CHECK_FALSE(options_of_update(R"({"values": []})").contains("ttl_ms"));
  CHECK(options_of_update(expiring).at("replace") == false);
}

TEST_CASE("the merge after colliding updates keeps the deadline of the siblings") {
  ScriptedNode script(
      {R"({"values": []})", R"({"siblings": 2})", R"({"values": ["1", "2"], "ttl_ms": 600000})", stored_alone});
  api::Client client = client_of({script.node.address()});
  REQUIRE(client.update("k", api::Client::Merge::largest(), [](const auto&) { return "2"; }));
  CHECK(script.params(3).back().at("ttl_ms") > 500'000);
}

}  // namespace
}  // namespace starling::client
