#pragma once

#include <cstdint>

#include "base/random.hpp"
#include "node/config.hpp"
#include "sim/workloads/workload.hpp"
#include "storage/boot.hpp"

namespace starling::sim {

/// Whether an operator asks for changes of the ring: some seeds are of that kind.
enum class RingChanges : std::uint8_t { by_seed, never, always };

/// What a seed decides before there is a world: how large it is, how its nodes are configured, and of what kind
/// its clients are. Each seed is one-sided in its own way. Where the ring changes, transfers may take their time, so
/// that everything else happens meanwhile; replicas may heal slowly, so that it shows what a change has left behind;
/// and clients may stay with nodes that know nothing of it.
struct Setting {
  Setting(std::uint64_t seed, std::optional<std::size_t> founders, RingChanges wanted, bool always_backups = false,
          bool data_model = false);

  /// Makes all reads and writes ask at least a majority.
  void keep_to_majorities() {
    node.read = {};
    only_majorities_ = true;
  }
  Workload draw_workload(Random& random) const;

  std::size_t hosts;  ///< that found the cluster
  int slowness = 1;   ///< so many times more time for as many operations: enough for nodes to be given up
  bool supervised{};  ///< who stops by itself is started again
  bool ring_changes{};
  bool changes_replica_count{};
  bool loses_state{};         ///< a node is rolled back or damaged for certain
  bool backups{};             ///< the Archivist works too
  bool files{};               ///< FileClients work too
  bool atomic{};              ///< clients use atomic keys too
  bool expiry{};              ///< clients use TTLs and overwrite too
  bool collections{};         ///< CollectionClients work too
  bool announces_restores{};  ///< a node starts from an old copy with `--restored`
  bool reclaims{};  ///< an operator reclaims garbage every few seconds, whoever is down
  storage::Sending sending{};
  bool cold{};  ///< most reads of the log wait for the disk
  Duration goes_on{};  ///< for so long after the last fault clients do
  node::Config node;
  std::uint32_t loyal_percent = 0;  ///< of the clients
  bool rolls_back{};                ///< as a whole, so no single node loses state, and the users do not change
  std::optional<Workload> shared_keys{};  ///< of linked sites, whose clients use the keys of this workload

 private:
  void draw_changes(Random& random);

  bool only_majorities_{};
};

}  // namespace starling::sim
