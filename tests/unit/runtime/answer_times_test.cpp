#include "runtime/metrics/peer_latencies.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace starling;
using namespace starling::runtime;

namespace {

const NodeId other{7};

double value_of(const PeerLatencies& times, std::string_view part) {
  std::vector<port::Metric> metrics;
  times.append_to(metrics, [](NodeId) { return std::string("b"); });
  const auto& samples = metrics.at(0).samples;
  const auto found = std::ranges::find_if(samples, [&](const auto& sample) {
    return sample.part == part && sample.labels.at(0) == std::pair(std::string_view("node"), std::string("b"));
  });
  return found == samples.end() ? -1 : found->value;
}

}  // namespace

TEST_CASE("the time from a question to its own answer is measured, one question at a time") {
  PeerLatencies times;
  times.on_sent(other, wire::ReadRequest{.request = {1}}, Instant{10s});
  times.on_sent(other, wire::MergeRequest{.request = {2}}, Instant{11s});
  times.on_arrived(other, wire::MergeReply{.request = {2}}, Instant{12s});
  CHECK(value_of(times, "count") == 0);
  times.on_arrived(other, wire::ReadReply{.request = {1}}, Instant{13s});
  CHECK(value_of(times, "count") == 1);
  CHECK(value_of(times, "sum") == 3);
  times.on_arrived(other, wire::ReadReply{.request = {1}}, Instant{14s});
  CHECK(value_of(times, "count") == 1);
}

TEST_CASE("a question that is never answered counts with the time that was waited for it") {
  PeerLatencies times;
  times.on_sent(other, wire::ReadRequest{.request = {1}}, Instant{10s});
  times.on_sent(other, wire::ReadRequest{.request = {2}}, Instant{22s});
  CHECK(value_of(times, "sum") == 12);
  times.on_arrived(other, wire::ReadReply{.request = {2}}, Instant{23s});
  CHECK(value_of(times, "count") == 2);
}

TEST_CASE("what no client waits for is not measured") {
  PeerLatencies times;
  times.on_sent(other, wire::MergeRequest{.request = {1}, .background = true}, Instant{10s});
  times.on_arrived(other, wire::MergeReply{.request = {1}}, Instant{11s});
  CHECK(value_of(times, "count") == -1);
}
