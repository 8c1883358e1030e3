#pragma once

#include <array>

#include "base/request_name.hpp"
#include "expiry_scene.hpp"

namespace starling::sim {

enum class Retried : std::uint8_t { put, put_with_own_id, blind_put, overwrite, touch, remove };
inline constexpr std::array all_retried{Retried::put,       Retried::put_with_own_id, Retried::blind_put,
                                        Retried::overwrite, Retried::touch,           Retried::remove};

/// A healing cluster with one key, and one write to it that is sent as the client libraries send it.
struct RetryScene : ExpiryScene {
  enum Result : std::uint8_t { done, in_doubt, refused };

  explicit RetryScene(std::size_t hosts = 3, wire::Version protocol = wire::newest_version)
      : ExpiryScene(hosts, healing_node(protocol)) {
    world.run_for(1s);
  }

  static node::Config healing_node(wire::Version protocol = wire::newest_version) {
    node::Config node;
    node.speaks = protocol;
    node.partitions = 1;
    node.repair.interval = 4s;
    node.repair.settle = 1s;
    return node;
  }

  /// Stores the value "old", and prepares the write that is retried. A put writes "retried".
  void begin(Retried retried, std::uint64_t ttl = 0) {
    kind = retried;
    ttl_ms = ttl;
    write(owners[0], {.value = "old", .w = all_replicas});
    if (kind == Retried::put || kind == Retried::put_with_own_id) read_context();
    world.run_for(100ms);
  }
  void read_context() { context = read(owners[0]).context; }

  /// Returns the write. From the second call on it states its age.
  port::ClientRequest next_attempt() {
    std::optional<std::uint64_t> age_ms;
    if (first_sent) age_ms = static_cast<std::uint64_t>((world.now() - *first_sent) / 1ms) + 1;
    first_sent = first_sent.value_or(world.now());
    const std::uint64_t id = kind == Retried::put_with_own_id ? 7 : single_write | 7;
    if (kind == Retried::touch)
      return port::TouchRequest{.key = key, .ttl_ms = ttl_ms, .request_id = id, .retry_age_ms = age_ms};
    port::PutRequest put{.key = key, .context = context, .request_id = id, .retry_age_ms = age_ms};
    put.tombstone = kind == Retried::remove;
    if (put.tombstone) return put;
    put.value = "retried";
    put.ttl_ms = ttl_ms;
    put.replace = kind == Retried::overwrite;
    return put;
  }
  Result retry(HostIndex host) {
    const port::ClientReply reply = world.ask(host, next_attempt()).value();
    const auto* failure = std::get_if<port::Failure>(&reply);
    if (failure == nullptr) return done;
    return failure->error.code == ErrorCode::in_doubt ? in_doubt : refused;
  }
  void overwrite(HostIndex host, Bytes value) { write(host, {.value = std::move(value), .replace = true}); }

  /// The replica commits an attempt, and is killed before any other has heard of it.
  void strand(HostIndex host) {
    const auto committed = std::make_shared<bool>();
    on_commit<storage::Put>(host, [this, host, committed](const storage::Put&) {
      if (!std::exchange(*committed, true)) part({host});
    });
    world.host(host).ask(next_attempt(), [](const auto&) {});
    REQUIRE(world.run_until([&] { return *committed; }, 1s));
    world.host(host).kill();
    world.run_for(5s);
  }
  void freeze_with_attempt(HostIndex host) {
    unread = {host, next_attempt()};
    world.host(host).freeze();
    world.host(host).ask(unread->second, [](const auto&) {});
    world.run_for(1500ms);
  }
  /// The node runs the attempt at once, which may fail on its dead connections, and again when it has new ones.
  void thaw() {
    heal();
    world.ask(unread->first, unread->second);
  }
  void restart(const std::vector<HostIndex>& hosts) {
    for (const HostIndex host : hosts) {
      world.host(host).kill();
      start(host);
      world.run_for(1s);
    }
  }
  /// Has a replica leave, so that the only other member gains the partition.
  void move_away_from(HostIndex host) {
    order(others[0], Kind::leave, {host});
    const auto moved = [&] {
      const auto ring = ring_at(world, others[0]);
      return ring && ring->settled() && ring->owns(world.host(others[0]).id(), {0});
    };
    REQUIRE(world.run_until(moved, 60s));
    world.retire(host);
    std::ranges::replace(owners, host, others[0]);
  }

  bool rows_are_empty() {
    return std::ranges::all_of(owners, [&](HostIndex host) { return row(host).siblings.empty(); });
  }
  /// Heals the cluster, and returns a violation for each replica that then has other values.
  std::vector<Violation> demand_everywhere(const Values& expected) {
    world.heal();
    world.run_for(20s);
    std::vector<Violation> found;
    for (const HostIndex host : owners)
      if (const Values held = values(host, one_replica); held != expected)
        found.push_back({"retries", fmt::format("n{} has {} instead of {}", host, held, expected)});
    found.insert(found.end(), ledger.violations().begin(), ledger.violations().end());
    return found;
  }
  void check_everywhere(const Values& expected) {
    for (const Violation& violation : demand_everywhere(expected)) FAIL_CHECK(violation.what);
  }

  Retried kind{};
  std::uint64_t ttl_ms{};
  std::optional<Bytes> context;
  std::optional<Instant> first_sent;
  std::optional<std::pair<HostIndex, port::ClientRequest>> unread;
};

}  // namespace starling::sim
