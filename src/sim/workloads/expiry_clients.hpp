#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "sim/check/violation.hpp"
#include "sim/workloads/clients.hpp"
#include "sim/world/keys.hpp"

namespace starling::sim {

/// Clients that overwrite, set TTLs, touch, delete, read and scan keys of their own. They write each key for a few
/// seconds and then only read it, so that its deadlines pass and the sweep removes it while faults go on.
class ExpiryClients {
 public:
  /// A run has this many sets of keys, which are written one after the other.
  static constexpr std::int64_t key_sets = 8;

  ExpiryClients(World& world, Clients& clients, std::uint64_t seed, std::size_t first_key = first_expiry_key)
      : world_(world), clients_(clients), random_(~seed * 29), first_key_(first_key) {}

  void start(Instant until, bool only_majorities = false);
  /// Call it once the cluster has recovered. Checks that expired rows leave the disks, and reads every key.
  /// A row may stay for a value that lives on at one of the `other_sites`.
  void verify(Duration within, const std::vector<World*>& other_sites, Verdict& verdict);

  Op draw_write(std::size_t client, std::size_t key);
  Op::Strength draw_strength();

 private:
  void schedule(std::size_t client);
  void act(std::size_t client);
  /// Returns a key that some replica still stores although it expired before `due`.
  std::optional<std::size_t> find_expired_row(WallTime due, const std::vector<World*>& other_sites);

  World& world_;
  Clients& clients_;
  Random random_;
  std::size_t first_key_;
  Instant began_;
  Instant until_;
  std::set<std::size_t> keys_;  ///< so far
  std::uint32_t weak_percent_{};
};

}  // namespace starling::sim
