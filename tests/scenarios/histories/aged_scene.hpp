#pragma once

#include "expiry_scene.hpp"

namespace starling::sim {

/// One partition, which gains former actors.
struct AgedScene : ExpiryScene {
  using ExpiryScene::ExpiryScene;

  /// Has the replicas in turn take a new actor and write to another key. Then waits for the baselines.
  void age(std::size_t actors, std::size_t replicas = 3) {
    for (std::size_t turn = 0; turn < actors; ++turn) {
      const HostIndex host = owners.at(turn % replicas);
      world.host(host).kill();
      world.host(host).disk().move_to_another();
      start(host);
      world.run_for(3s);
      ask<port::PutReply>(host,
                          port::PutRequest{.key = *ring::Key::make("age", std::to_string(++writes)), .value = "v"});
    }
    world.run_for(12s);
  }

  std::uint64_t baselines_created() {
    std::uint64_t count = 0;
    for (HostIndex host = 0; host < world.hosts(); ++host)
      count += world.host(host).noticed(port::NoticeKind::baseline_created);
    return count;
  }

  std::vector<DirectoryCopy> snapshot() {
    std::vector<DirectoryCopy> copies;
    for (HostIndex host = 0; host < world.hosts(); ++host) copies.push_back(world.host(host).disk().copy());
    return copies;
  }
  void roll_back(const std::vector<DirectoryCopy>& copies) {
    for (HostIndex host = 0; host < world.hosts(); ++host) {
      world.host(host).kill();
      world.host(host).disk().announce_restores();
      world.host(host).disk().restore(copies.at(host));
    }
    heal();
    world.run_for(30s);
  }

  std::size_t writes{};
};

}  // namespace starling::sim
