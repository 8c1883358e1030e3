#pragma once

#include <functional>
#include <string_view>
#include <vector>

#include "sim/explore/explorer.hpp"
#include "sim/monitors/ledger.hpp"
#include "sim/workloads/atomic_clients.hpp"
#include "sim/workloads/clients.hpp"

namespace starling::sim {

/// Three nodes with their default settings, one partition and one key, for the explorer. The nodes are
/// numbered in the order of the key's preference list, so n0 is its usual proposer.
///
/// A script starts operations, which run concurrently, and ends each *step* with wait(). As the libraries do, a client
/// retries a write that fails or takes too long, each time at the next node.
///
/// Whenever a node sends a message about the key, the run can deviate:
///
///   hold      nothing passes between the two nodes
///   reset     their connection breaks, and the message is lost
///   freeze    the receiver stops; so can a node that a client is about to ask
///   restart   the sender dies before the message has left
///   retry     a client stops waiting, and sends its next attempt
///
/// A hold, a freeze and a restart last until the end of the next step.
class SmallCluster {
 public:
  using Strength = Op::Strength;

  explicit SmallCluster(Deviations& deviations);

  /// Runs steps in the normal order, to prepare the key.
  void undisturbed(const std::function<void()>& steps);
  /// Makes the atomic key an item of a collection. Call it first.
  void use_items() { atomics_.use_items(); }
  /// Sets how many attempts the clients of later writes make.
  void set_attempts(std::size_t attempts) { attempts_ = attempts; }

  // Each of these starts an operation at a node. A put or a remove has the context of the last get.
  SmallCluster& get(HostIndex host, Strength strength = Strength::majority);
  SmallCluster& put(HostIndex host, std::optional<Duration> ttl = {});
  SmallCluster& overwrite(HostIndex host);
  SmallCluster& remove(HostIndex host);
  SmallCluster& remove_all(HostIndex host);
  SmallCluster& touch(HostIndex host, Duration ttl);
  SmallCluster& atomic(HostIndex host, AtomicOp op);
  // Each of these reads the atomic key among others, and waits for the answer.
  SmallCluster& list(HostIndex host);
  SmallCluster& read_feed(HostIndex host);
  SmallCluster& back_up(HostIndex host);

  /// Waits for the operations, and stays in the same step.
  SmallCluster& then();
  /// Has the replicas that can reach each other exchange their rows.
  SmallCluster& repair();
  /// Waits for the operations, and ends the step.
  void wait();

  /// Ends all deviations, lets the replicas converge, reads the key after a further `pause`, and checks the history.
  std::vector<Violation> judge(Duration pause = {});

 private:
  /// An operation whose client is still trying.
  struct Pending {
    OpId id{};
    bool is_atomic{};
    HostIndex host{};
    std::size_t attempts_left{};
  };
  /// What ends a deviation.
  struct Ending {
    std::size_t after_step{};
    std::function<void()> undo;
  };

  SmallCluster& submit(HostIndex host, Op op, bool blind = false);
  template <class Reply>
  SmallCluster& read_with(HostIndex host, port::ClientRequest request,
                          const std::function<std::optional<AtomicAnswer>(const Reply&)>& find_key);
  void may_freeze(HostIndex host, std::string_view when);
  void on_send(HostIndex from, HostIndex to, const wire::Message& message);
  void until_next_step(std::function<void()> undo) { endings_.push_back({step_ + 1, std::move(undo)}); }
  const Attempt& last_attempt(const Pending& pending) const;
  void hang_up(const Pending& pending);
  /// Returns whether the operation is over.
  bool pursue(Pending& pending);
  void compare_replicas();
  bool converge();

  Deviations& deviations_;
  World world_;
  History history_;
  Ledger ledger_{world_.losses()};
  Clients clients_;
  AtomicClients atomics_;
  std::size_t client_;
  std::size_t attempts_ = 3;
  std::vector<Pending> pending_;
  std::vector<Ending> endings_;
  std::size_t step_{};
  bool may_deviate_{};
  std::optional<std::pair<HostIndex, Instant>> last_sender_;  ///< its further messages add no restart or retry
};

/// Returns the case that runs the script on a new cluster, and judges it.
Case case_of(std::function<void(SmallCluster&)> script, Duration pause = {});

}  // namespace starling::sim
