#include <doctest/doctest.h>

#include "sim/world/world.hpp"

/// A key whose siblings have more bytes together than a message between nodes may have: each replica has taken what it
/// may while it was alone.
using namespace starling;
using namespace starling::sim;

namespace {

constexpr std::size_t hosts = 5;
constexpr std::size_t value_bytes = 8 * 1024 * 1024;
constexpr port::QuorumLevel one{port::QuorumLevel::Kind::one, 0};
constexpr port::QuorumLevel all{port::QuorumLevel::Kind::all, 0};

node::Config five_replicas() {
  node::Config node;
  node.replicas = hosts;
  node.partitions = 4;
  return node;
}

struct LargeKey {
  LargeKey() : world({.seed = 41, .hosts = hosts, .node = five_replicas()}) {
    world.start_all();
    REQUIRE(world.found());
  }

  port::ClientReply put(std::size_t host, Bytes value, Bytes context = {}, port::QuorumLevel w = one) {
    port::PutRequest put{.key = key, .value = std::move(value), .w = w, .timeout = 20s};
    put.compress = false;  // or the key would fit a message
    if (!context.empty()) put.context = std::move(context);
    const auto reply = world.ask(host, std::move(put));
    REQUIRE(reply);
    return *reply;
  }
  /// Nothing as long as it cannot be read.
  std::optional<port::GetReply> get(std::size_t host, port::QuorumLevel r) {
    const auto reply = world.ask(host, port::GetRequest{.key = key, .r = r, .timeout = 20s});
    REQUIRE(reply);
    const auto* got = std::get_if<port::GetReply>(&*reply);
    return got ? std::optional(*got) : std::nullopt;
  }
  bool holds(std::size_t host, std::size_t values) {
    const auto got = get(host, one);
    return got && got->values.size() == values;
  }
  bool comes_to_hold(std::size_t host, std::size_t values) {
    for (int second = 0; second < 120; ++second) {
      if (holds(host, values)) return true;
      world.run_for(1s);
    }
    return false;
  }

  World world;
  ring::Key key = *ring::Key::make("", "large");
};

}  // namespace

TEST_CASE("a key too large for a message is brought to a replica that has lost it, read there, and settled") {
  LargeKey scene;
  World& world = scene.world;
  const DirectoryCopy empty = world.host(4).disk().copy();
  for (std::size_t a = 0; a < hosts; ++a)
    for (std::size_t b = a + 1; b < hosts; ++b) world.cut(a, b);
  for (std::size_t host = 0; host < hosts; ++host) {
    for (const char letter : {'a', 'b'})
      CHECK(std::holds_alternative<port::PutReply>(scene.put(host, Bytes(value_bytes, letter))));
    const auto third = scene.put(host, Bytes(value_bytes, 'c'));
    REQUIRE(std::holds_alternative<port::Failure>(third));
    CHECK(std::get<port::Failure>(third).error.code == ErrorCode::too_many_siblings);
  }
  world.heal();
  for (std::size_t host = 0; host < hosts; ++host) REQUIRE(scene.comes_to_hold(host, 2 * hosts));

  world.host(4).kill();
  world.host(4).disk().restore(empty);
  world.host(4).start();
  REQUIRE(scene.comes_to_hold(4, 2 * hosts));

  const auto read = scene.get(4, all);
  REQUIRE(read);
  CHECK(read->values.size() == 2 * hosts);
  const auto settled = scene.put(4, "settled", read->context, all);
  REQUIRE(std::holds_alternative<port::PutReply>(settled));
  CHECK(std::get<port::PutReply>(settled).siblings == 1);
  for (std::size_t host = 0; host < hosts; ++host) CHECK(scene.holds(host, 1));
}
