#pragma once

#include "../scene.hpp"
#include "sim/world/rings.hpp"

namespace starling::sim {

/// Three nodes on real files, whose power fails just after a write of an atomic key. The methods number the nodes in
/// the order of the key's preference list.
struct BlackoutScene : Scene {
  explicit BlackoutScene(EngineKind engine = EngineKind::log, std::uint64_t seed = 1)
      : Scene(seed, 3, {}, engine, one_partition()) {
    for (const NodeId id : replicas_of(world, 0))
      for (HostIndex host = 0; host < 3; ++host)
        if (world.host(host).id() == id) owners.push_back(host);
    world.run_for(3s);
  }

  static node::Config one_partition() {
    node::Config node;
    node.partitions = 1;
    return node;
  }
  /// Returns a value that is too large for a second copy in the log.
  static Bytes large_name() {
    Random random(1);
    Bytes name = "claimed-by-ann";
    while (name.size() < 50'000) name.push_back(static_cast<char>(random.below(256)));
    return name;
  }

  Host& node(std::size_t place) { return world.host(owners[place]); }
  static port::AtomicRequest claim_by(Bytes name) {
    return {ring::Key::make_atomic("", "name").value(),
            {.kind = wire::AtomicOperation::Kind::put, .value = std::move(name), .if_version = 0}};
  }
  /// Returns whether the claim was applied, or nothing if it has failed.
  std::optional<bool> claim(std::size_t place, Bytes name) {
    const auto reply = world.ask(owners[place], claim_by(std::move(name)));
    const auto* result = reply ? std::get_if<port::AtomicReply>(&*reply) : nullptr;
    return result != nullptr ? std::optional(result->applied) : std::nullopt;
  }

  /// Nodes 0 and 1 acknowledge the claim while node 2 lags. Then all three stop.
  void claim_and_black_out(Bytes name) {
    for (const std::size_t place : {0U, 1U}) world.network().links().clog(owners[place], owners[2]);
    std::optional<bool> applied;
    node(0).ask(claim_by(std::move(name)),
                [&](const auto& reply) { applied = std::get<port::AtomicReply>(reply.value()).applied; });
    while (!applied) world.agenda().step(unbounded);
    REQUIRE(*applied);
    for (std::size_t place = 0; place < 3; ++place) node(place).kill();
    for (const std::size_t place : {0U, 1U}) world.network().links().unclog(owners[place], owners[2]);
  }

  /// Flips a bit in the first copy of the claim.
  void damage_claim(std::size_t place) {
    vfs::FileSystem& files = *node(place).disk().files();
    for (const auto& [name, id] : files.names())
      if (const auto at = files.file(id).bytes().find("claimed-by-ann"); at != Bytes::npos)
        return files.file(id).flip_bit(8 * at);
    FAIL("no file holds the claim");
  }

  void start(std::initializer_list<std::size_t> places) {
    for (const std::size_t place : places) node(place).start();
    world.run_for(15s);
  }

  std::vector<HostIndex> owners;
};

}  // namespace starling::sim
