#include "world.hpp"

using namespace starling;
using namespace starling::coordinator;
using namespace starling::coordinator::test;

namespace {

/// Three replicas, of which the two peers answer scans after a delay each.
struct Delays : World {
  /// Scans all partitions, and returns how long that took.
  Duration scan() {
    const Instant began = now;
    answers.clear();
    ask(port::ScanRequest{.bucket = "b", .timeout = 60s, .names_only = true});
    while (answers.empty()) run_for_a_millisecond();
    CHECK(answer<port::ScanReply>().cursor.empty());
    return now - began;
  }

  void run_for_a_millisecond() {
    for (const auto& [node, request] : sent<wire::ScanRequest>())
      replies.insert({now + delay.at(node), {node, request.request}});
    messages.clear();
    while (!stored.empty()) storage_answers(storage::ScanAnswer{});
    pass(1ms);
    while (!replies.empty() && replies.begin()->first <= now) {
      const auto [node, request] = replies.extract(replies.begin()).mapped();
      reply(node, wire::ScanReply{.request = request});
    }
  }

  std::map<NodeId, Duration> delay{{second, 1ms}, {third, 1ms}};
  std::multimap<Instant, std::pair<NodeId, wire::RequestId>> replies;
};

}  // namespace

TEST_CASE_FIXTURE(Delays, "a scan waits for a slow replica once, and not in each partition") {
  SUBCASE("below the delay of a hedge") { delay[second] = 150ms; }
  SUBCASE("above it") { delay[second] = 5s; }
  CHECK(scan() < 300ms);
  CHECK(scan() < 20ms);
}

TEST_CASE_FIXTURE(Delays, "scans find the nearer of two distant replicas") {
  delay = {{second, 240ms}, {third, 80ms}};
  scan();
  CHECK(scan() == 2 * 80ms);  // the first partition, and then all others together
}

TEST_CASE_FIXTURE(Delays, "a read avoids a slow replica, and tries it again later") {
  delay[second] = 150ms;
  scan();
  const auto asked_by_a_read = [this] {
    messages.clear();
    get("k");
    return sent<wire::ReadRequest>().at(0).first;
  };
  CHECK(asked_by_a_read() == third);
  now = now + 10s;
  CHECK(asked_by_a_read() == second);
  CHECK(asked_by_a_read() == third);  // one read at a time finds out
}
