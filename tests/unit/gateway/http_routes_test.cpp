#include <doctest/doctest.h>

#include "http_client.hpp"

#include <algorithm>
#include <set>

#include "gateway/http/json/json.hpp"
#include "gateway/http/routing/router.hpp"

using namespace starling;
using namespace starling::gateway::http;

TEST_CASE("what kvcli cluster does is done by the same words in JSON") {
  HttpClient client;
  client.send(request("POST /v1/cluster/remove", "", R"({"nodes":["n4"],"dry_run":true})"));
  const auto& change = client.newest<port::ChangeRequest>();
  CHECK(change.kind == port::ChangeRequest::Kind::remove);
  REQUIRE(change.nodes.size() == 1);
  CHECK(change.nodes[0].words == "n4");
  CHECK(change.dry_run);
  CHECK(has(client.answer_with(port::ChangeReply{}), R"("moving":0)"));
}

TEST_CASE("the status is the map of the other protocol") {
  HttpClient client;
  client.send(request("GET /v1/cluster/status"));
  port::StatusReply status;
  status.problems.push_back({"the disk is full", "make room"});
  const std::string answer = client.answer_with(std::move(status));
  CHECK(status_of(answer) == 200);
  CHECK(has(answer, R"("problems":[{"what":"the disk is full","advice":"make room"}])"));
}

TEST_CASE("a change of the cluster is no GET, and its body is one object") {
  HttpClient client;
  const std::string answer = client.send(request("GET /v1/cluster/join"));
  CHECK(status_of(answer) == 405);
  CHECK(has(answer, "Allow: POST"));
  CHECK(status_of(client.send(request("POST /v1/cluster/join", "", "n4"))) == 400);
  CHECK(has(client.send(request("POST /v1/cluster/leave", "", R"({"nodes":"a","dryrun":true})")), "'dryrun'"));
  CHECK(has(client.send(request("POST /v1/cluster/leave", "", R"({"nodes":"a","nodes":"b"})")), "twice"));
  CHECK(has(client.send(request("POST /v1/cluster/join", "", "{}")), R"(\"nodes\")"));
  CHECK(client.asked.empty());
}

TEST_CASE("a body that is nested deeply, or has very many members, is refused in words") {
  HttpClient client;
  const auto refused = [&](const std::string& nodes) {
    const std::string answer = client.send(request("POST /v1/cluster/join", "", "{\"nodes\":" + nodes + "}"));
    CHECK(status_of(answer) == 400);
    return answer;
  };
  CHECK(has(refused(std::string(1'000'000, '[') + std::string(1'000'000, ']')), "nested more than 8 deep"));
  std::string wide = "{";
  for (int i = 0; i < 1000; ++i) wide += "\"" + std::to_string(i) + "\":0,";
  CHECK(has(refused(wide + "\"last\":0}"), "more than 64 members"));
  std::string many = "[0";
  for (int i = 0; i < 100'000; ++i) many += ",0";
  CHECK(has(refused(many + "]"), "more than 32768 parts"));
  CHECK(client.asked.empty());
}

TEST_CASE("a node that runs and does not serve is alive and not ready") {
  HttpClient client;
  CHECK(status_of(client.send(request("GET /healthz"))) == 200);
  client.send(request("GET /readyz"));
  port::StatusReply status;
  status.problems.push_back({"no cluster yet", "found one"});
  const std::string waiting = client.answer_with(status);
  CHECK(status_of(waiting) == 503);
  CHECK(has(waiting, "no cluster yet"));
  client.send(request("GET /readyz"));
  status.ready = true;
  CHECK(status_of(client.answer_with(status)) == 200);
  client.send(request("GET /readyz"));
  status.unready = "it is recovering";
  CHECK(status_of(client.answer_with(status)) == 503);
}

TEST_CASE("an address that is none says where things are") {
  HttpClient client;
  const std::string answer = client.send(request("GET /greeting"));
  CHECK(status_of(answer) == 404);
  CHECK(has(answer, "/v1/kv/KEY"));
}

TEST_CASE("no answer is taken for a script or a page, and none is given to other servers' pages") {
  HttpClient client;
  client.send(request("GET /fetch"));
  for (const std::string& answer :
       {client.answer_with(port::ScanReply{{{"a", {"<script>"}, "c"}}, ""}), client.send(request("GET /<script>"))}) {
    CHECK(has(answer, "Content-Type: application/json\r\n"));
    CHECK(has(answer, "X-Content-Type-Options: nosniff\r\n"));
    CHECK(has(answer, "Cross-Origin-Resource-Policy: same-origin\r\n"));
  }
}

TEST_CASE("pages of other servers read and change nothing") {
  const auto status_with = [](std::string_view line, std::string_view fields) {
    HttpClient client;
    const std::string answer = client.send(request(line, fields));
    return answer.empty() ? 0 : status_of(answer);
  };
  CHECK(status_with("GET /v1/kv/k", "Sec-Fetch-Site: cross-site\r\n") == 403);
  CHECK(status_with("GET /v1/kv/k", "Sec-Fetch-Site: same-site\r\n") == 403);
  CHECK(status_with("DELETE /v1/kv/k", "Origin: http://evil.example\r\n") == 403);
  CHECK(status_with("DELETE /v1/kv/k", "Origin: null\r\n") == 403);
  // An address that is typed, and a page of this server.
  CHECK(status_with("GET /v1/kv/k", "Sec-Fetch-Site: none\r\n") == 0);
  CHECK(status_with("DELETE /v1/kv/k", "Origin: http://localhost:4703\r\nSec-Fetch-Site: same-origin\r\n") == 0);
}

TEST_CASE("a host name that is not this node's is a page that pretends") {
  const auto ask_as = [](std::string_view host) {
    HttpClient client({.hosts = {"DB-1.example", "*.lb.example"}});
    const std::string answer = client.send("GET / HTTP/1.1\r\nHost: " + std::string(host) + "\r\n\r\n");
    return status_of(answer);
  };
  CHECK(ask_as("evil.example:4703") == 421);
  CHECK(ask_as("db-1.example:4703") == 200);
  CHECK(ask_as("127.0.0.1:4703") == 200);
  CHECK(ask_as("10.1.2.3") == 200);
  CHECK(ask_as("[::1]:4703") == 200);
  CHECK(ask_as("a.lb.example") == 200);
  CHECK(ask_as("evillb.example") == 421);
  CHECK(status_of(HttpClient().send(request("GET http://evil.example/"))) == 421);
  CHECK(status_of(HttpClient().send("GET /healthz HTTP/1.1\r\nHost: any.example\r\n\r\n")) == 200);
  CHECK(ask_as("localhost") == 200);
}

TEST_CASE("a link elsewhere leads to the page, and to nothing else") {
  const auto status_with = [](std::string_view line, std::string_view fields) {
    return status_of(HttpClient().send(request(line, "Sec-Fetch-Site: cross-site\r\n" + std::string(fields))));
  };
  const std::string link = "Sec-Fetch-Mode: navigate\r\nSec-Fetch-Dest: document\r\n";
  CHECK(status_with("GET /", link) == 200);
  CHECK(status_with("GET /v1/kv/k", link) == 403);
  CHECK(status_with("GET /", "Sec-Fetch-Mode: navigate\r\nSec-Fetch-Dest: iframe\r\n") == 403);
  CHECK(status_with("GET /", "Sec-Fetch-Mode: no-cors\r\nSec-Fetch-Dest: script\r\n") == 403);
  CHECK(status_with("POST /", link + "Origin: http://other.example\r\n") == 403);
}

TEST_CASE("a browser runs what belongs to the page, and nothing else in it") {
  const std::string answer = HttpClient().send(request("GET /"));
  CHECK(has(answer, "Content-Type: text/html; charset=utf-8\r\n"));
  CHECK(has(answer, "Content-Security-Policy: default-src 'none'; script-src 'sha256-"));
  CHECK(has(answer, "frame-ancestors 'none'"));
  CHECK_FALSE(has(answer, "unsafe-inline"));
  CHECK(body_of(answer).starts_with("<!doctype html>"));
}
