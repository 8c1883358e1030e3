#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/address.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "ring/policy.hpp"
#include "ring/ring.hpp"

/// What may be asked about changes of the ring (part of port/client.hpp).
namespace starling::port {

/// A node as a person names it: by its name, its id in hex, or the host:port of its peer address.
/// In a list of nodes, it may also be a machine (health/observe/machines.hpp).
struct NodeName {
  std::string words;
  std::optional<Address> address;  ///< if the words are one
};

/// Changes who owns what, or with `dry_run` only tells what that would move. Answered when the change
/// has begun; it then goes on by itself (StatusRequest tells how far it has come).
///
/// join: these nodes, in no cluster yet, become members. leave: these members hand over what they
/// own and stop. remove: the same for members that are dead for good. replace: the second takes the place of the first.
/// abort: what has begun and is not read yet goes back to where it was. rebalance: nobody comes or goes.
/// relabel: the ring records the zones, machines and weights that its members are configured with now.
/// replicas: the replica count changes.
/// reconcile: one step towards a ring of exactly these nodes, answered by a ReconcileReply.
/// regroup: nodes that share machines get few partners (ring/slices.hpp).
struct ChangeRequest {
  enum class Kind : std::uint8_t {
    join, leave, remove, replace, abort, rebalance, relabel, replicas, reconcile, regroup
  };
  Kind kind{};
  std::vector<NodeName> nodes;
  bool dry_run{};
  /// After a majority of the members is lost: a new lineage of rings of those that are left. Only for `remove`.
  bool force{};
  std::optional<Duration> timeout;
  bool allow_skew{};  ///< admits a node whose join would be held
  bool skip_checks{};
  std::uint32_t replicas{};
  std::optional<ring::Requester> requester{};

  // Only for `reconcile`.
  bool init{};  ///< may found the cluster
  bool keep_surplus{};
  std::string installation{};  ///< unless empty, the asked node must belong to it
};

struct ReconcileReply {
  enum class State : std::uint8_t {
    reconciled,
    waiting,  ///< for something that is expected to happen by itself
    blocked,  ///< until an operator acts, or a node that is down returns
  };
  State state = State::waiting;
  std::string message;
  bool changed{};      ///< this step has begun a change, or may have
  bool member = true;  ///< the asked node is one
  bool handed_over{};  ///< it is none, and has no data that the members lack
};

/// Asks whether every key keeps its quorum without these members.
struct CanStopRequest {
  std::vector<NodeName> nodes;
  bool allow_outage{};  ///< asks only whether all other members are healthy
};

struct CanStopReply {
  std::string reason;  ///< empty if it is safe
  std::vector<std::string> warnings{};
};
struct ChangeReply {
  /// Partitions for which `to` takes the place of `from`; zero: nobody comes, or nobody goes.
  struct Move {
    NodeId from;
    NodeId to;
    std::uint32_t partitions{};
    std::optional<std::uint64_t> bytes;  ///< estimated; none: nobody here knows what a partition holds
  };
  struct Load {
    NodeId node;
    std::string name;
    std::string zone;
    std::uint32_t before{};  ///< places in preference lists
    std::uint32_t after{};
  };
  Epoch epoch;                      ///< of the ring that began it; of the present one for a dry run
  std::uint32_t moving{};           ///< partitions
  std::uint32_t moves_least{};      ///< no plan with these members could move fewer
  std::uint32_t further_changes{};  ///< that follow by themselves: at most one place of a partition moves at a time
  std::uint32_t zones_before{};     ///< that the least spread preference list spans
  std::uint32_t zones_after{};
  std::vector<Move> moves;
  std::vector<Load> loads;
  std::string may_be_lost;  ///< of a forced one: what, in words for the operator; empty: nothing
  /// Of a dry run of a forced one: the names of those nodes that were alive a short while ago, and may still be.
  std::vector<std::string> alive_lately{};
  std::vector<std::string> warnings{};  ///< what an operator may not have meant, in sentences
  /// The most nodes with which one node shares partitions. Set if a machine has several members.
  std::optional<std::uint32_t> partners_before{};
  std::optional<std::uint32_t> partners_after{};
};

/// How far the change that is under way has come (part of StatusReply).
struct ChangeStatus {
  struct Newcomer {
    NodeId node;
    std::uint32_t arriving{};  ///< partitions that it does not hold yet
    std::uint32_t arrived{};
    std::uint64_t rows{};  ///< fetched so far
    std::uint64_t bytes{};
    std::vector<NodeId> waits_for;  ///< they have what it needs, and do not answer
    bool silent{};                  ///< it has not reported since the change began
  };
  ring::Stage stage{};
  std::uint32_t moving{};
  std::vector<NodeId> joining;
  std::vector<NodeId> leaving;
  std::vector<Newcomer> newcomers;
  Duration since{};  ///< this node has gone by this stage for so long
};
/// A node that would like to join, and waits for an operator or for the change before it.
struct WaitingJoiner {
  NodeId node;
  std::string name;
  Address peer;
};

}  // namespace starling::port
