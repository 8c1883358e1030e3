#include "format/reserved_bucket.hpp"
#include "world.hpp"

namespace starling::coordinator::test {
namespace {

constexpr NodeId neighbour = stranger;

/// This node is no replica, and shares its zone with the last of the list.
struct ThreeZones : World {
  ThreeZones() : World({second, third, neighbour}) { set_zones("abca"); }

  void set_zones(std::string_view letters) {
    ring::RingParts parts = ring.parts();
    for (std::size_t i = 0; i < letters.size(); ++i) parts.members[i].zone = letters[i];
    ring = ring::Ring::make(std::move(parts)).value();
  }
  template <class Message = wire::ReadRequest>
  std::vector<NodeId> asked() const {
    std::vector<NodeId> nodes;
    for (const auto& message : sent<Message>()) nodes.push_back(message.first);
    return nodes;
  }
  /// Brings the estimate for the zone down to its floor.
  void read_locally_for_long() {
    for (int i = 0; i < 5'000; ++i) {
      get("k", level(1));
      reply(neighbour, full(sent_to<wire::ReadRequest>(neighbour), {}));
      messages.clear();
    }
  }
  std::size_t left_zone() const { return noticed(port::NoticeKind::read_left_zone); }
};

TEST_CASE_FIXTURE(ThreeZones, "zones: a read with R = 1 sends nothing to another zone") {
  peer_read = {third, now};
  SUBCASE("a key") { get("k", level(1)); }
  SUBCASE("a chunk") { get(*ring::Key::make(ring::reserved_bucket, ring::chunk_prefix), level(1)); }
  reply(neighbour, full(sent_to<wire::ReadRequest>(neighbour), object({sibling(a1, "v")})));
  CHECK(answer<port::GetReply>().values == std::vector<Bytes>{"v"});
  pass(10s);
  CHECK(messages.size() == 1);
  CHECK(left_zone() == 0);
}

TEST_CASE_FIXTURE(ThreeZones, "zones: a quorum read takes only a digest from another zone") {
  get("k");
  CHECK(asked() == std::vector{neighbour, second});
  CHECK(sent_to<wire::ReadRequest>(neighbour).full);
  CHECK_FALSE(sent_to<wire::ReadRequest>(second).full);
  reply(neighbour, full(sent_to<wire::ReadRequest>(neighbour), {}));
  pass(50ms);
  CHECK_FALSE(sent_to<wire::ReadRequest>(third).full);
  CHECK(left_zone() == 0);
}

TEST_CASE_FIXTURE(ThreeZones, "zones: reads, scans and forwarded writes go to the near replica while it is healthy") {
  NodeId expected = second;
  SUBCASE("healthy") { expected = neighbour; }
  SUBCASE("down") { down.insert(neighbour); }
  SUBCASE("suspected") { late.insert(neighbour); }
  SUBCASE("with pending hints") { owed[neighbour] = 1; }
  SUBCASE("with a slow disk") { slow[neighbour] = 1s; }
  get("k", level(1));
  ask(port::ScanRequest{.bucket = "b", .r = level(1)});
  put("k", "v");
  CHECK(asked() == std::vector{expected});
  CHECK(asked<wire::ScanRequest>().at(0) == expected);
  CHECK(asked<wire::ForwardWrite>() == std::vector{expected});
  CHECK(left_zone() == (expected == neighbour ? 0 : 1 + asked<wire::ScanRequest>().size()));
}

TEST_CASE_FIXTURE(ThreeZones, "zones: a read leaves at once if the near replica refuses it") {
  get("k", level(1));
  reply(neighbour, refusal(sent_to<wire::ReadRequest>(neighbour), ErrorCode::not_ready));
  CHECK(asked() == std::vector{neighbour, second});
  CHECK(left_zone() == 1);
}

TEST_CASE_FIXTURE(ThreeZones, "zones: a read is hedged at the p95 within the zone, and much later into another") {
  read_locally_for_long();
  set_zones("abaa");
  get("k", level(1));
  pass(2ms);
  CHECK(asked() == std::vector{third, neighbour});
  pass(99ms);
  CHECK(left_zone() == 0);
  pass(1ms);
  CHECK(asked() == std::vector{third, neighbour, second});
  CHECK(left_zone() == 1);
}

TEST_CASE_FIXTURE(ThreeZones, "zones: quick local reads do not make the answers of other zones late") {
  read_locally_for_long();
  get("k");
  pass(25ms);
  CHECK(asked() == std::vector{neighbour, second});
  pass(25ms);
  CHECK(asked() == std::vector{neighbour, second, third});
}

}  // namespace
}  // namespace starling::coordinator::test
