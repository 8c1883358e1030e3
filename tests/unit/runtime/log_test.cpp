#include "runtime/log/log.hpp"

#include <doctest/doctest.h>

#include <algorithm>

using namespace starling;
using namespace starling::runtime;

TEST_CASE("what has happened is counted by its kind, whether it is written or not") {
  Log log(port::Severity::error, LogFormat::text, "a");
  log.notice({.kind = port::NoticeKind::request_forwarded, .severity = port::Severity::count});
  log.notice({.kind = port::NoticeKind::node_ready, .severity = port::Severity::info});
  log.notice({.kind = port::NoticeKind::request_forwarded, .severity = port::Severity::count});
  const std::vector<std::pair<std::string, std::uint64_t>> expected{{"node_ready", 1}, {"request_forwarded", 2}};
  auto counts = log.counts();
  std::ranges::sort(counts);
  CHECK(counts == expected);
}

TEST_CASE("a line is a sentence with the node that it is about, which is called by its name") {
  using enum port::NoticeKind;
  const NodeId other{0x1a2b3c4d5e6f7081};
  const auto line = [&](port::NoticeKind kind, NodeId about, std::string detail) {
    const auto name_of = [&](NodeId node) { return node == other ? std::string("db-2") : std::string(); };
    return with_names(sentence_of({.kind = kind, .about = about, .detail = std::move(detail)}), name_of);
  };
  CHECK(line(member_died, other, "node 'db-2' (10.0.0.2:4702) is down") == "node 'db-2' (10.0.0.2:4702) is down");
  CHECK(line(node_ready, {}, "serves cluster 0011223344556677") == "this node serves cluster 0011223344556677");
  CHECK(line(member_excluded, other, "is excluded") == "node 'db-2' is excluded");
  CHECK(line(lineage_refused, other, "goes by another ring") == "node 'db-2' goes by another ring");
  CHECK(line(message_malformed, other, "the key is empty") ==
        "node 'db-2' sent an invalid message, which was dropped: the key is empty");
  CHECK(line(actor_doubted, {}, "silent were 1a2b3c4d5e6f7081, 1111111111111111") ==
        "silent were 'db-2', 1111111111111111");
  CHECK(line(member_joined, other, "") == "node 'db-2': member joined");
  CHECK(line(storage_poisoned, {}, "") == "this node: storage poisoned");
}

TEST_CASE("eight peers keep all their lines, and the others share a summary") {
  using enum port::NoticeKind;
  using enum port::Severity;
  PeerLogLimit limit;
  CHECK_FALSE(limit.take_summary(Instant{1h}));
  for (const auto kind : {connection_lost, member_joined, connection_lost})
    for (std::uint64_t node = 1; node <= 100; ++node) CHECK(limit.admit({kind, info, NodeId{node}}) == (node <= 8));
  CHECK(limit.admit({member_died, warning, NodeId{50}}));
  CHECK(limit.admit({node_ready, info}));
  CHECK_FALSE(limit.take_summary(Instant{1h + 29s}));
  CHECK(limit.take_summary(Instant{1h + 30s}).value().contains("92 member_joined, 184 connection_lost"));
  CHECK(limit.admit({member_alive, info, NodeId{50}}));
  CHECK_FALSE(limit.take_summary(Instant{2h}));
}
