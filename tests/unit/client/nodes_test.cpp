#include <deque>
#include <latch>

#include "scripts.hpp"
#include "starling/backup.hpp"
#include "starling/buckets.hpp"

/// What becomes of calls where nodes are frozen, slow, moved, or of another cluster.
namespace starling::client {
namespace {

using namespace std::chrono_literals;
using Code = api::ErrorCode;
using Clock = std::chrono::steady_clock;

TEST_CASE("requests are dated by the clock notification, if the node has that feature") {
  FakeNode old("a", one_sibling), node("a", one_sibling);
  node.take_clock();
  REQUIRE(client_of({old.address()}).put("k", "v"));
  CHECK(old.clock_ms() == -1);

  const auto began = Clock::now();
  api::Client client = client_of({node.address()});
  REQUIRE(client.put("k", "v"));
  const std::int64_t first = node.clock_ms();
  REQUIRE(first >= 0);
  wait_until([&] { return client.put("k", "v") && node.clock_ms() != first; });
  CHECK(node.clock_ms() >= first + 100);  // not with every request
  CHECK(node.clock_ms() <= (Clock::now() - began) / 1ms);
}

TEST_CASE("a client stays with the cluster of the first node that it was given") {
  FakeNode production("p", one_sibling);
  FakeNode staging("s", one_sibling);
  production.set_cluster("aa");
  staging.set_cluster("bb");
  api::Client client = client_of({production.address(), staging.address()});
  for (int i = 0; i < 50; ++i) CHECK(client.put("k", "v"));
  wait_until([&] { return staging.greetings() > 0; });
  for (int i = 0; i < 50; ++i) CHECK(client.put("k", "v"));
  CHECK(staging.requests() == 0);
}

TEST_CASE("a client that was told its cluster asks no node of another one") {
  FakeNode staging("s", one_sibling);
  staging.set_cluster("bb");
  api::ClientOptions options{.timeout = 60s, .fail_fast = true, .cluster = "aa"};
  api::Client client = client_of({staging.address()}, options);
  const auto written = client.put("k", "v");
  REQUIRE_FALSE(written);
  CHECK(written.error().outcome == api::Outcome::refused);
  CHECK(written.error().message.find("it belongs to cluster bb, and this client to aa") != std::string::npos);
  CHECK(staging.requests() == 0);
}

TEST_CASE("an idle client finds nodes that move one after the other") {
  auto first = std::make_unique<FakeNode>("1", echo_key_as_value);
  auto second = std::make_unique<FakeNode>("2", echo_key_as_value);
  const auto ring = [&] { return ring_of({{"1", first->address()}, {"2", second->address()}}); };
  first->set_ring(ring());
  api::Client client = client_of({first->address()});
  wait_until([&] { return second->greetings() > 0; });
  second = std::make_unique<FakeNode>("2", echo_key_as_value);
  first->set_ring(ring());
  second->set_ring(ring());
  wait_until([&] { return second->greetings() > 0; });
  first = std::make_unique<FakeNode>("1", echo_key_as_value);
  second->set_ring(ring());
  wait_until([&] { return first->greetings() > 0; });
  second.reset();
  CHECK(client.get("k"));
}

/// Answers as a node of that cluster, or else as one that has yet to join.
FakeNode::Script member_of(std::string cluster) {
  return [cluster](std::string_view method, wire::Reader) {
    if (method != "node.info") return FakeNode::error(cluster.empty() ? "NOT_READY" : "DENIED", "an answer");
    return FakeNode::result([&](wire::Packer& out) {
      out.pack_map(1);
      wire::pack_str(out, "cluster_id");
      wire::pack_str(out, cluster);
    });
  };
}

TEST_CASE("calls about the cluster go to a member once the given node has left") {
  auto given = std::make_unique<FakeNode>("1", member_of(""));
  FakeNode member("2", member_of("aa"));
  member.set_cluster("aa");
  given->set_ring(ring_of({{"2", member.address()}}));
  api::Client client = client_of({given->address()}, {.timeout = 2s});
  wait_until([&] { return api::Buckets(client).list().error().code == Code::denied; });

  SUBCASE("and runs again") {}
  SUBCASE("and has exited") {
    given.reset();
    REQUIRE_FALSE(client.info());
    using enum api::Change::Kind;
    for (const api::Change::Kind kind : {join, leave, remove})
      CHECK(client.change({.kind = kind, .nodes = {"3"}}).error().code == Code::denied);
    CHECK(client.reconcile(std::vector<std::string>{"2"}).error().code == Code::denied);
    CHECK(client.change({.kind = remove, .nodes = {"3"}, .force = true}).error().code == Code::connection_lost);
  }
  CHECK(api::Backup(client, 0).member_info().value().cluster_id == "aa");
  CHECK(api::Buckets(client).list().error().code == Code::denied);
}

TEST_CASE("a client connects to the replica that it needs, which has no slow disk, and not to all members") {
  std::deque<FakeNode> nodes;
  std::vector<std::pair<std::string, std::string>> members;
  for (int i = 0; i < 8; ++i)
    members.emplace_back(std::to_string(i), nodes.emplace_back(std::to_string(i), one_sibling).address());
  for (FakeNode& node : nodes) node.set_ring(ring_of(members, "0"));
  api::Client client = client_of({nodes[7].address()});
  wait_until([&] { return client.put("k", "v") && nodes[1].requests() > 0; });
  const int before = nodes[1].requests();
  for (int i = 0; i < 10; ++i) CHECK(client.put("k", "v"));
  CHECK(nodes[1].requests() == before + 10);
  for (std::size_t i = 2; i < 7; ++i) CHECK(nodes[i].greetings() == 0);
}

TEST_CASE("a client finds the one node that answers among those that it was given") {
  std::deque<FakeNode> nodes;
  std::vector<std::string> addresses;
  for (int i = 0; i < 4; ++i) addresses.push_back(nodes.emplace_back(std::to_string(i), one_sibling).address());
  for (std::size_t i = 0; i < 3; ++i) nodes[i].fall_silent();
  CHECK(client_of(addresses, {.timeout = 60s, .fail_fast = true}).put("k", "v"));
}

TEST_CASE("a caller's short deadline leaves the requests of others alone") {
  std::latch go_on(1);
  FakeNode node("a", [&](std::string_view method, wire::Reader params) {
    if (method == "kv.put") go_on.wait();
    return one_sibling(method, params);
  });
  api::Client client = client_of({node.address()});
  std::latch done(1);
  std::optional<api::Result<api::Written>> written;
  client.put("k", "v", {}, [&](api::Result<api::Written> result) {
    written = std::move(result);
    done.count_down();
  });
  wait_until([&] { return node.requests() == 1; });
  CHECK_FALSE(client.get("k", {.timeout = 5ms}));
  CHECK_FALSE(client.get("k", {.timeout = 100ms}));
  go_on.count_down();
  done.wait();
  CHECK(*written);
  CHECK(node.greetings() == 1);
}

TEST_CASE("a large value that gets on is not sent a second time, however long it takes") {
  FakeNode node("a", one_sibling);
  api::Client client = client_of({node.address()}, {.timeout = 60s, .attempt_timeout = 1s});
  CHECK(client.put("k", "v"));
  node.read_slowly(25ms);
  CHECK(client.put("k", std::string(8 << 20, 'x')));
  CHECK(node.requests() == 2);
}

TEST_CASE("a scan, and what is asked about the cluster, go to another node where one has frozen") {
  FakeNode frozen("1", echo_key_as_value);
  FakeNode other("2", [](std::string_view method, wire::Reader) {
    return method == "kv.scan" || method == "cluster.status"
               ? FakeNode::result([](wire::Packer& packer) { packer.pack_map(0); })
               : FakeNode::error("INVALID", "not asked for");
  });
  frozen.set_ring(ring_of({{"1", frozen.address()}, {"2", other.address()}}));
  api::Client client = client_of({frozen.address()}, {.timeout = 60s, .attempt_timeout = 300ms});
  wait_until([&] { return other.greetings() > 0; });
  frozen.fall_silent();
  const auto began = Clock::now();
  CHECK(client.scan());
  CHECK(client.scan());
  CHECK(client.status());
  CHECK(Clock::now() - began < 30s);
}

TEST_CASE("the pages of a scan are asked of one node") {
  const auto empty_page = [](std::string_view, wire::Reader) {
    return FakeNode::result([](wire::Packer& packer) { packer.pack_map(0); });
  };
  FakeNode one("1", empty_page), other("2", empty_page);
  api::Client client = client_of({one.address(), other.address()});
  wait_until([&] {  // both connections are up
    (void)client.get("k");
    return one.requests() > 0 && other.requests() > 0;
  });
  const auto before = one.requests();
  for (int page = 0; page < 4; ++page) CHECK(client.scan());
  CHECK((one.requests() - before) % 4 == 0);
}

TEST_CASE("a node is told no longer timeout than it takes, and no longer page") {
  std::atomic<std::uint64_t> longest = 0, largest = 0;
  FakeNode node("a", [&](std::string_view, wire::Reader params) -> std::optional<FakeNode::Reply> {
    longest = std::max(longest.load(), number_of("timeout_ms", params));
    largest = std::max(largest.load(), number_of("limit", params));
    return FakeNode::result([](wire::Packer& packer) { packer.pack_map(0); });
  });
  api::Client client = client_of({node.address()}, {.timeout = 10min, .attempt_timeout = 10min});
  CHECK(client.get("k"));
  CHECK(client.scan({.limit = 5000}));
  CHECK(client.change({.kind = api::Change::Kind::rebalance}));
  CHECK(longest == 60'000);
  CHECK(largest == 1000);
}

TEST_CASE("an mput of more items than the client has calls is paced") {
  FakeNode node("a", one_sibling);
  api::Client client = client_of({node.address()}, {.timeout = 60s, .attempt_timeout = 60s, .calls_max = 3});
  const std::vector<api::PutItem> items(500, {"k", "v", {}});
  for (const auto& written : client.mput(items)) CHECK(written);
}

}  // namespace
}  // namespace starling::client
