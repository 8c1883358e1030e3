#include <doctest/doctest.h>

#include <string>

#include "http_client.hpp"

using namespace starling;
using namespace starling::gateway::http;

namespace {

const port::PutReply nothing_deleted{.siblings = 0, .context = "c", .stand_ins = {}, .unchanged = true};
const port::GetReply no_plain_key{{}, "c"};
const port::AtomicReply an_atomic_key{.version = 7, .value = "v"};

struct UpgradedClient : HttpClient {
  UpgradedClient() {
    ring::Policy policy;
    policy.upgrade = ring::Upgrade::to_0_4;
    gateway.access.set_policy(policy);
  }
};

}  // namespace

TEST_CASE("a request that finds nothing names the other kind of key, and keeps its status") {
  const struct {
    std::string request;
    port::ClientReply reply;
    port::ClientReply other;
    int status;
  } cases[]{
      {request("DELETE /v1/kv/k?bucket=b"), nothing_deleted, an_atomic_key, 200},
      {request("PATCH /v1/kv/k?ttl=1m"), nothing_deleted, an_atomic_key, 404},
      {request("GET /v1/kv/k?other_kind=1"), no_plain_key, an_atomic_key, 404},
      {request("GET /v1/kv/k?bucket=redis15"), no_plain_key, an_atomic_key, 404},
      {request("DELETE /v1/kv/k?bucket=redis0", "Starling-Context: YQ==\r\n"), written, an_atomic_key, 200},
      {request("GET /v1/kv?bucket=redis0"), port::ScanReply{}, port::ScanReply{{{"k", {}, ""}}, ""}, 200},
      {request("POST /v1/batch/delete", "", R"(["k"])"), nothing_deleted, an_atomic_key, 200},
      {request("DELETE /v1/atomic/k"), port::AtomicReply{}, port::GetReply{{"v"}, "c"}, 200},
      {request("GET /v1/atomic/k?other_kind=1"), port::AtomicReply{}, port::GetReply{{"v"}, "c"}, 404},
  };
  for (const auto& one : cases) {
    CAPTURE(one.request);
    for (const bool lookup_fails : {false, true}) {
      UpgradedClient client;
      client.send(one.request);
      REQUIRE(client.answer_with(one.reply).empty());
      const std::string response =
          client.answer_with(lookup_fails ? port::Failure{{ErrorCode::timed_out, "slow"}, {}} : one.other);
      CHECK(status_of(response) == one.status);
      const std::string kind = one.request.contains("/atomic/") ? "plain" : "atomic";
      CHECK(response.contains(R"("other_kind":")" + kind) == !lookup_fails);
    }
  }
}

TEST_CASE("ordinary traffic causes no lookup of the other kind") {
  const std::pair<std::string, port::ClientReply> cases[]{
      {request("GET /v1/kv/k"), no_plain_key},
      {request("GET /v1/kv/k?bucket=redis16"), no_plain_key},
      {request("GET /v1/kv/k?other_kind=1"), port::GetReply{{"v"}, "c"}},
      {request("GET /v1/kv"), port::ScanReply{}},
      {request("PUT /v1/kv/k", "", "v"), written},
      {request("DELETE /v1/kv/k"), port::PutReply{}},
      {request("PATCH /v1/kv/k?ttl=1m"), written},
      {request("GET /v1/atomic/k"), port::AtomicReply{}},
      {request("DELETE /v1/atomic/k"), port::AtomicReply{.applied = true}},
  };
  for (const auto& one : cases) {
    CAPTURE(one.first);
    UpgradedClient client;
    client.send(one.first);
    CHECK(client.answer_with(one.second).starts_with("HTTP/1.1 "));
    CHECK(client.asked.empty());
  }
}
