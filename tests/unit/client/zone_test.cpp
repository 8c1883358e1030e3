#include <map>

#include "scripts.hpp"
#include "starling/atomic.hpp"

namespace starling::client {
namespace {

/// Replicas in the zones a, b and c, in this order.
struct ZonedNodes {
  explicit ZonedNodes(std::string_view slow_disk = {}) {
    std::vector<std::pair<std::string, std::string>> members;
    for (const std::string id : {"a", "b", "c"}) {
      const auto script = [this, id](std::string_view method, wire::Reader params) -> std::optional<FakeNode::Reply> {
        if (id == "c" && c_is_cut_off) return FakeNode::error("UNAVAILABLE", "no quorum");
        served_by = id.front();
        return one_sibling(method, params);
      };
      members.emplace_back(id, nodes.try_emplace(id, id, script).first->second.address());
    }
    for (auto& [id, node] : nodes) node.set_ring(ring_of(members, slow_disk));
  }

  api::Client client_in(std::string zone, api::ClientOptions options = unhurried) {
    options.zone = std::move(zone);
    return client_of({nodes.at("a").address()}, std::move(options));
  }
  /// Returns whether the node comes to serve ten of the calls in a row. The first may not wait for its connection.
  bool settles_on(char node, auto call) {
    const auto give_up = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    int in_a_row = 0;
    while (in_a_row < 10 && std::chrono::steady_clock::now() < give_up) {
      REQUIRE(call());
      in_a_row = served_by == node ? in_a_row + 1 : 0;
    }
    return in_a_row == 10;
  }

  std::atomic<char> served_by{};
  std::atomic<bool> c_is_cut_off{};
  std::map<std::string, FakeNode> nodes;
};

TEST_CASE_FIXTURE(ZonedNodes, "zones: calls stay in the client's zone, and fail over to another") {
  api::Client client = client_in("c");
  CHECK(settles_on('c', [&] { return client.scan({}); }));
  CHECK(settles_on('c', [&] { return client.get("k"); }));
  CHECK(settles_on('c', [&] { return client.put("k", "v"); }));
  SUBCASE("the zone is down") { nodes.erase("c"); }
  SUBCASE("the zone has no quorum") { c_is_cut_off = true; }
  CHECK(client.scan({}));
  CHECK(settles_on('a', [&] { return client.put("k", "v"); }));
}

TEST_CASE_FIXTURE(ZonedNodes, "zones: atomic keys and the writes of updates go to the first replica") {
  api::Client client = client_in("c");
  REQUIRE(settles_on('c', [&] { return client.get("k"); }));
  const int before = nodes.at("a").requests();
  CHECK(api::AtomicKeys(client).get("k"));
  CHECK(nodes.at("a").requests() == before + 1);
  CHECK(client.update("k", api::Client::Merge::largest(), [](const auto&) { return std::string("1"); }));
  CHECK(nodes.at("a").requests() == before + 2);
}

TEST_CASE("zones: a slow disk outranks nearness") {
  ZonedNodes cluster("c");
  api::Client client = cluster.client_in("c");
  CHECK(cluster.settles_on('a', [&] { return client.put("k", "v"); }));
  CHECK(cluster.nodes.at("c").requests() == 0);
}

TEST_CASE_FIXTURE(ZonedNodes, "zones: a client warns of a zone that no node has, and works") {
  std::vector<std::string> warnings;
  api::ClientOptions options = unhurried;
  options.on_event = [&](const api::Client::Event& event) {
    if (event.kind == api::Client::Event::Kind::unknown_zone) warnings.emplace_back(event.what);
  };
  CHECK(client_in("d", options).put("k", "v"));
  CHECK(client_in("", options).put("k", "v"));
  REQUIRE(warnings.size() == 1);
  CHECK(warnings.front() == "no node is in the zone 'd', so no node is preferred: name one of a, b, c");
}

}  // namespace
}  // namespace starling::client
