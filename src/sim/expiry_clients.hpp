#pragma once

#include <cstdint>
#include <set>

#include "sim/check/violation.hpp"
#include "sim/clients.hpp"

namespace starling::sim {

/// Clients that overwrite, set TTLs, touch, delete, read and scan keys of their own. They write each key for a few
/// seconds and then only read it, so that its deadlines pass and the sweep removes it while faults go on.
class ExpiryClients {
 public:
  ExpiryClients(World& world, Clients& clients, std::uint64_t seed)
      : world_(world), clients_(clients), random_(~seed * 29) {}

  void start(Instant until, bool only_majorities = false);
  /// Call it once the cluster has recovered. Checks that expired rows leave the disks, and reads every key.
  void verify(Duration within, Verdict& verdict);

 private:
  void schedule(std::size_t client);
  void act(std::size_t client);
  Op draw_write(std::size_t client, std::size_t key);
  Op::Strength draw_strength();
  /// Returns a key that some replica still stores although it expired before `due`.
  std::optional<std::size_t> find_expired_row(const ring::Ring& ring, WallTime due);

  World& world_;
  Clients& clients_;
  Random random_;
  Instant began_;
  Instant until_;
  std::set<std::size_t> keys_;  ///< so far
  std::uint32_t weak_percent_{};
};

}  // namespace starling::sim
