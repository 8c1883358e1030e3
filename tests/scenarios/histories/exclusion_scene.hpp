#pragma once

#include "expiry_scene.hpp"

namespace starling::sim {

/// One partition, whose first replica `absent` proposes for its atomic keys until it goes down.
struct ExclusionScene : ExpiryScene {
  using Atomic = wire::AtomicOperation;

  explicit ExclusionScene(std::size_t hosts = 3, node::Config node = {.partitions = 1})
      : ExpiryScene(hosts, std::move(node)) {
    world.run_for(2s);
  }

  static port::AtomicRequest atomic(Atomic operation, BytesView name = "atomic") {
    return {ring::Key::make_atomic("", name).value(), std::move(operation)};
  }
  void set(HostIndex host, Bytes value) {
    ask<port::AtomicReply>(host, atomic({.kind = Atomic::Kind::put, .value = std::move(value)}));
  }
  std::vector<Violation> demand_atomic(HostIndex host, const Bytes& expected) {
    const Bytes found = ask<port::AtomicReply>(host, atomic({})).value;
    if (found == expected) return {};
    return {{"linearizability", fmt::format("a read shows '{}' instead of '{}'", found, expected)}};
  }

  /// Kills `absent` with a proposal that no other replica has.
  void strand_proposal() {
    set(absent, "chosen");
    part({absent});
    const auto before = world.host(absent).noticed(port::NoticeKind::atomic_proposed);
    world.host(absent).ask(atomic({.kind = Atomic::Kind::put, .value = "failed"}), [](const auto&) {});
    world.run_for(200ms);
    REQUIRE(world.host(absent).noticed(port::NoticeKind::atomic_proposed) > before);
    world.network().break_connections(absent);  // or its kernel may still deliver the accepts
    world.retire(absent);
    world.heal();
    world.run_for(15s);
  }

  /// Leaves `absent` excluded, with a value and a failed proposal of which the others have no trace.
  void reclaim_behind_its_back() {
    write(a, {.value = "deleted", .w = all_replicas});
    strand_proposal();
    write(a, {.tombstone = true, .context = read(a).context});
    ask<port::AtomicReply>(a, atomic({.kind = Atomic::Kind::remove}));
    reclaim();
    world.run_for(80s);
    reclaim();
    REQUIRE(entries(a) + entries(b) == 0);
  }

  void reclaim() {
    world.run_for(2s);
    ask<port::RepairNowReply>(a, port::RepairNowRequest{.reclaim = true});
    world.run_for(15s);
    REQUIRE(moves.ring_of(a)->is_excluded(world.host(absent).id()));
  }

  /// Starts the host, and waits until it serves reads under the newest ring.
  void bring_back(HostIndex host) {
    world.put_to_use(host);
    const auto serves = [&] {
      const ring::Ring& ring = *moves.ring_of(host);
      return world.host(host).ready() && ring.epoch() >= moves.ring_of(a)->epoch() &&
             !ring.is_fenced(world.host(host).id()) && world.host(host).disk().look(storage::Get{{0}, key});
    };
    REQUIRE(world.run_until(serves, 60s));
  }

  /// Counts rows and hints.
  std::size_t entries(HostIndex host) {
    Disk& disk = world.host(host).disk();
    const auto rows = disk.look(storage::Scan{.last = {UINT64_MAX}, .rows_max = 10'000, .bytes_max = UINT32_MAX});
    std::size_t count = std::get<storage::ScanAnswer>(rows.value()).rows.size();
    const auto hints = disk.look(storage::CountHints{});
    for (const auto& owed : std::get<storage::CountHintsAnswer>(hints.value()).counts) count += owed.second;
    return count;
  }

  const HostIndex absent = owners[0], a = owners[1], b = owners[2];
};

}  // namespace starling::sim
