#include "scene.hpp"

namespace starling::sim {
namespace {

/// Six nodes in three zones. Hosts 0 and 3 share the first.
struct DistantZones : Scene {
  static constexpr Duration round_trip = 20ms;
  static constexpr std::size_t hosts = 6, zones = 3;
  using Counts = std::set<std::int64_t>;

  DistantZones() : Scene({.hosts = hosts, .zones = zones, .node = small_node()}, many_keys) {
    for (HostIndex from = 0; from < hosts; ++from)
      for (HostIndex to = 0; to < hosts; ++to)
        if (from % zones != to % zones) world.network().links().slow_down(from, to, round_trip / 2);
    REQUIRE(all_well(20s));
    world.run_for(5s);
  }

  static ring::Key key(std::size_t number) { return ring::Key::make("b", std::to_string(number)).value(); }

  /// Sends requests through all nodes in turn. Returns the numbers of round trips between zones that occurred.
  Counts round_trips(auto request_for, std::size_t requests = 60) {
    Counts counts;
    for (std::size_t number = 0; number < requests; ++number) {
      const Instant began = world.now();
      bool answered = false;
      world.host(number % hosts).ask(request_for(number), [&](const std::optional<port::ClientReply>& reply) {
        CHECK_FALSE(std::holds_alternative<port::Failure>(reply.value()));
        counts.insert((world.now() - began) / round_trip);
        answered = true;
      });
      REQUIRE(world.run_until([&] { return answered; }, 10s));
    }
    return counts;
  }

  std::uint64_t reads_that_left() {
    std::uint64_t sum = 0;
    for (HostIndex host = 0; host < hosts; ++host) sum += world.host(host).noticed(port::NoticeKind::read_left_zone);
    return sum;
  }

  static constexpr port::QuorumLevel one{port::QuorumLevel::Kind::one};
};

TEST_CASE_FIXTURE(DistantZones, "zones: requests take the documented round trips between zones") {
  world.network().weather().late_per_mille = 0;
  for (HostIndex host = 0; host < hosts; ++host) world.host(host).disk().speed().slow_per_mille = 0;
  const auto atomic = [](wire::AtomicOperation::Kind kind) {
    return [kind](std::size_t n) {
      return port::AtomicRequest{ring::Key::make_atomic("b", std::to_string(n)).value(), {.kind = kind}};
    };
  };
  CHECK(round_trips([](auto n) { return port::PutRequest{.key = key(n), .value = "v", .w = one}; }) == Counts{0});
  CHECK(round_trips([](auto n) { return port::PutRequest{.key = key(n), .value = "v"}; }) == Counts{1});
  CHECK(round_trips([](auto n) { return port::GetRequest{.key = key(n), .r = one}; }) == Counts{0});
  CHECK(round_trips([](auto n) { return port::GetRequest{.key = key(n)}; }) == Counts{1});
  CHECK(round_trips([](auto n) { return port::PutRequest{.key = key(n), .value = "v", .replace = true}; }) ==
        Counts{2});
  CHECK(round_trips(atomic(wire::AtomicOperation::Kind::put)) == Counts{2, 3});
  CHECK(round_trips(atomic(wire::AtomicOperation::Kind::get)) == Counts{1, 2});
}

TEST_CASE_FIXTURE(DistantZones,
                  "zones: despite latency spikes, reads with R = 1 leave only when their replica is down") {
  const auto read = [](auto n) { return port::GetRequest{.key = key(n), .r = one}; };
  round_trips(read, 12'000);
  round_trips([](auto) { return port::ScanRequest{.bucket = "b", .r = one}; }, hosts);
  CHECK(reads_that_left() == 0);
  world.host(3).kill();
  for (std::size_t number = 0; number < key_count; ++number)
    CHECK(get(0, number, Op::Strength::one).outcome == Outcome::done);
  CHECK(reads_that_left() > 0);
}

TEST_CASE_FIXTURE(DistantZones, "zones: the loss of a zone fails no request after its detection") {
  constexpr std::array<HostIndex, 4> others{1, 2, 4, 5};
  clients.start(world.now() + 4s);
  world.run_for(2s);
  SUBCASE("killed") {
    for (const HostIndex lost : {0U, 3U}) world.host(lost).kill();
  }
  SUBCASE("cut off") {
    for (const HostIndex lost : {0U, 3U})
      for (const HostIndex other : others) world.cut(lost, other);
  }
  world.run_for(3s);
  for (std::size_t number = 0; number < key_count; ++number) {
    put(others[number % others.size()], number);
    CHECK(get(others[(number + 1) % others.size()], number).outcome == Outcome::done);
  }
  world.heal();
  REQUIRE(all_well(60s));
  world.run_for(1s);  // gossip can be faster than the handshakes between zones
  check_replicas(key_count);
}

}  // namespace
}  // namespace starling::sim
