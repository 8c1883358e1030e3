#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/faults/faults.hpp"
#include "sim/monitors/availability.hpp"
#include "sim/monitors/conditions.hpp"
#include "sim/monitors/deliveries.hpp"
#include "sim/monitors/journal.hpp"
#include "sim/monitors/ledger.hpp"
#include "sim/monitors/moves.hpp"
#include "sim/recovery.hpp"
#include "sim/trial.hpp"
#include "sim/workloads/archivist.hpp"
#include "sim/workloads/atomic_workload.hpp"
#include "sim/workloads/clients.hpp"
#include "sim/workloads/collection_clients.hpp"
#include "sim/workloads/expiry_clients.hpp"
#include "sim/workloads/feed_reader.hpp"
#include "sim/workloads/fetch_clients.hpp"
#include "sim/workloads/file_clients.hpp"
#include "sim/workloads/lost_votes.hpp"
#include "sim/workloads/maintenance.hpp"
#include "sim/workloads/pipeline_clients.hpp"
#include "sim/workloads/user_admins.hpp"

namespace starling::sim {

/// The violations of a trial, by who has found them.
struct Findings {
  std::vector<Violation> of_disks;
  std::vector<Violation> of_history;
  std::vector<Violation> of_clients;
  std::vector<Violation> of_atomic_keys;
};

/// One cluster of a trial, with its clients, faults and monitors. The clusters of a trial share its history and its
/// result. Call the phases in their order.
class ClusterRun {
 public:
  ClusterRun(const TrialConfig& config, Setting setting, WorldConfig world, History& history, TrialResult& result);

  void found();
  std::vector<Fault> draw_faults(Duration length);
  /// Returns nothing if the fault cannot happen to this cluster.
  std::optional<Fault> build_fault(const FaultSpec& spec) const;
  /// Schedules the clients, and this cluster's share of TrialResult::faults.
  void start(Instant until);
  /// Ends all faults, except that one node may be gone for good.
  void heal();
  /// Lets the clients finish, and the nodes find each other.
  void reunite();
  /// Demands that the replicas converge and serve every key. Returns what they then hold.
  Dump recover();
  /// Makes the last checks of each kind of client.
  void verify(const std::vector<World*>& other_sites);
  /// Adds what the checker must know of this cluster.
  void describe(Ending& ending, Queries& queries);
  /// Adds the monitors' violations to the findings, and their counts to the result.
  void conclude(Findings& findings);
  /// Removes the violations that follow from two rings which no node could have prevented. Those that another site has
  /// found by itself stay.
  void excuse_split(Findings& findings, const Ending& ending);

  World& world() { return world_; }
  FileClients& files() { return files_; }
  Clocks clocks() const { return conditions_.clocks(); }
  const LostVotes& lost_votes() const { return lost_votes_; }
  const AtomicHistory& atomic_history() const { return atomics_.history(); }
  bool has_lost_data() const { return !world_.losses().empty() || (maintenance_ && maintenance_->has_replaced_disk()); }
  std::string operators_log() const { return maintenance_ ? maintenance_->log() : ""; }

 private:
  Terrain terrain() const;
  void watch_host(HostIndex host);
  /// Polls the monitors from now on, for what goes wrong between two faults.
  void keep_polling();
  void poll();
  /// Sends the request to some node every few seconds, until the faults end.
  void keep_asking(const char* method, const port::ClientRequest& request, Random random, Duration pause_max = 3s);
  void supervise();
  void schedule(const Fault& fault);
  /// Appends violations, and names this site in them.
  void report(std::vector<Violation> found, std::vector<Violation>& to) const;

  TrialConfig config_;
  Setting setting_;
  History& history_;
  TrialResult& result_;
  World world_;
  HostIndex spare_;
  HostIndex forgetful_;
  std::vector<HostIndex> reserves_;  ///< machines that may join
  bool leaves_one_dead_;
  Workload workload_;
  std::map<std::size_t, Fault> faults_;
  Journal journal_{world_, config_.followed_key, result_.log};
  Ledger ledger_{world_.losses()};
  MoveWatch moves_;
  Deliveries deliveries_;
  Conditions conditions_{world_, moves_};
  Verdict plain_;   ///< its violations are told with the history of plain keys
  Verdict atomic_;  ///< and these with that of atomic keys
  Availability availability_{conditions_, plain_};
  Clients clients_{world_, workload_, history_};
  FileClients files_{world_, config_.seed, plain_};
  Archivist archivist_{world_, files_, history_, config_.seed};
  ExpiryClients expiring_{world_, clients_, config_.seed};
  CollectionClients collections_{world_, clients_, history_, config_.seed};
  FetchClients fetches_{world_, config_.seed, plain_};
  FeedReaders feed_{world_, config_.seed, plain_};
  UserAdmins admins_{world_, config_.seed, plain_};
  AtomicWorkload atomics_{world_, config_.seed, atomic_};
  gateway::redis::Settings redis_{.pipeline_per_key = config_.seed % 8 == 0};
  PipelineClients pipelines_{world_, config_.seed, atomic_, redis_, redis_};
  Availability atomic_availability_{conditions_, atomic_};
  std::optional<Maintenance> maintenance_;
  LostVotes lost_votes_{world_, conditions_, moves_, forgetful_};
  Recovery recovery_;
  bool recovering_{};
};

}  // namespace starling::sim
