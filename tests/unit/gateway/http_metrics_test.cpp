#include <doctest/doctest.h>

#include "http_client.hpp"

#include "gateway/http/codecs/metrics.hpp"

using namespace starling;
using namespace starling::gateway::http;

TEST_CASE("metrics are written as Prometheus reads them") {
  const std::vector<port::Metric> metrics{
      port::gauge("one", "A whole number.", 3),
      {"two",
       "Another for each node.",
       port::Metric::Type::counter,
       {{{{"node", "a \"b\"\n\\"}, {"kind", "x"}}, 0.25}, {{{"node", "\xff"}}, 7}}},
      {"three", "In parts.", port::Metric::Type::histogram, {{{{"le", "+Inf"}}, 2, "bucket"}, {{}, 1.5, "sum"}}},
      {"none", "Nothing to tell.", port::Metric::Type::gauge, {}}};
  CHECK(in_text(metrics) == R"(# HELP one A whole number.
# TYPE one gauge
one 3
# HELP two Another for each node.
# TYPE two counter
two{node="a \"b\"\n\\",kind="x"} 0.25
two{node="?"} 7
# HELP three In parts.
# TYPE three histogram
three_bucket{le="+Inf"} 2
three_sum 1.5
)");
}

TEST_CASE("one answer has what was measured, the cluster and its repair") {
  HttpClient client;
  client.send(request("GET /metrics"));
  REQUIRE(client.asked.size() == 1);
  port::StatsReply stats;
  stats.metrics.push_back(port::gauge("starling_client_connections", "Open.", 5));
  CHECK(client.answer_with(std::move(stats)).empty());
  port::StatusReply status;
  status.ready = true;
  status.epoch = {8};
  status.problems.push_back({"the disk is full", "make room"});
  status.members.push_back({.update = {.state = wire::MemberState::dead}, .in_ring = true});
  CHECK(client.answer_with(std::move(status)).empty());
  port::RepairStatusReply repair;
  repair.kept_for = 90s;
  repair.peers.push_back({.node = {2}, .name = "node2", .reachable = false, .hints_owed = 12, .owed_for = 30s});
  repair.partitions.push_back({.partition = {1}, .copies = {{.peer = {2}, .verified = 60s, .differs = true}}});
  const std::string text = client.answer_with(std::move(repair));
  CHECK(status_of(text) == 200);
  for (const std::string_view line :
       {"starling_client_connections 5", "starling_ready 1", "starling_problems 1", "starling_ring_epoch 8",
        "starling_members{state=\"dead\"} 1", "starling_members{state=\"alive\"} 0",
        "starling_hints{node=\"node2\"} 12", "starling_hints_oldest_seconds{node=\"node2\"} 30",
        "starling_repair_oldest_verified_seconds 60", "starling_repair_differing_copies 1"}) {
    CAPTURE(line);
    CHECK(has(text, "\n" + std::string(line) + "\n"));
  }
}

TEST_CASE("a node that is in no cluster yet tells what it can") {
  HttpClient client;
  client.send(request("GET /metrics"));
  client.answer_with(port::StatsReply{});
  client.answer_with(port::StatusReply{});
  const std::string text = client.answer_with(port::Failure{{ErrorCode::not_ready, "no ring"}, {}});
  CHECK(status_of(text) == 200);
  CHECK(has(text, "starling_ready 0"));
}
