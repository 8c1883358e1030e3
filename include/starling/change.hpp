#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "starling/bindings.hpp"

/// What Client::change() takes and gives back, and what Status tells of a change that is under way.
/// docs/operate/nodes.md says when to ask for which.
namespace starling::api {

/// A change of who owns what. It is begun by change(), and goes on by itself.
struct Change {
  enum class Kind {
    join,       ///< nodes that are in no cluster yet become members
    leave,      ///< members hand over what they own, and are members no more
    remove,     ///< the same for members that are dead for good
    replace,    ///< the second of two nodes takes the place of the first
    abort,      ///< what has begun and is not read yet goes back to where it was
    rebalance,  ///< nobody comes or goes; always a dry run
    relabel,    ///< placement adopts the members' configured zones, machines and weights
    /// After so many members have lost state that no majority can vote: all members go on from the asked node's ring.
    /// Takes no nodes. ChangeReport::may_be_lost of a dry run states the risk.
    recover,
    replicas,  ///< the replica count becomes `Change::replicas`; takes no nodes
    regroup,   ///< nodes that share machines get few replication partners; takes no nodes
  };
  Kind kind{};
  /// Each by its name, its id, or the host:port of its peer address. A join, leave or remove also takes machines, as
  /// "NAME" or "machine:NAME".
  std::vector<std::string> nodes{};
  bool dry_run{};  ///< only tell what it would move
  /// Of a remove, after a majority of the members is lost: those that are left go on as a cluster of
  /// their own. ChangeReport::may_be_lost of a dry run says at what price.
  bool force{};
  /// Lets a node join or replace another although its zone or machine gives it over twice the load of the members.
  bool allow_skew{};
  bool skip_checks{};  ///< begins even if nodes lack space or memory, or other checks fail
  std::uint32_t replicas{};

  using Bindings = BoundMembers<&Change::kind, &Change::nodes, &Change::dry_run, &Change::force, &Change::allow_skew,
                                &Change::skip_checks, &Change::replicas>;
};

/// The result of Client::can_stop().
struct StopVerdict {
  bool safe{};
  std::string reason{};  ///< why it is not
  std::vector<std::string> warnings{};

  using Bindings = BoundMembers<&StopVerdict::safe, &StopVerdict::reason, &StopVerdict::warnings>;
};

/// The options of Client::reconcile().
struct ReconcileOptions {
  bool init{};                 ///< creates the cluster if the nodes and all seeds are in none
  bool keep_surplus{};         ///< only adds nodes
  std::string installation{};  ///< unless empty, the asked node must have this cluster.installation
  bool dry_run{};

  using Bindings = BoundMembers<&ReconcileOptions::init, &ReconcileOptions::keep_surplus,
                                &ReconcileOptions::installation, &ReconcileOptions::dry_run>;
};

/// The result of Client::reconcile().
struct ReconcileReport {
  std::string state{};    ///< "reconciled", "waiting", or "blocked" if it needs an operator
  std::string message{};  ///< what the step did, or what it waits for
  bool changed{};         ///< it has begun a change, or may have
  bool member{};          ///< the asked node is one; otherwise the report is only about that node
  bool handed_over{};     ///< the asked node is no member, and has no data that the members lack

  using Bindings = BoundMembers<&ReconcileReport::state, &ReconcileReport::message, &ReconcileReport::changed,
                                &ReconcileReport::member, &ReconcileReport::handed_over>;
};

/// What a change moves.
struct ChangeReport {
  /// Partitions for which `to` takes the place of `from`; empty: nobody comes, or nobody goes.
  struct Move {
    std::string from{};
    std::string to{};
    std::uint32_t partitions{};
    std::optional<std::uint64_t> bytes{};  ///< estimated; none: unknown

    using Bindings = BoundMembers<&Move::from, &Move::to, &Move::partitions, &Move::bytes>;
  };
  /// In how many partitions' preference lists a node is.
  struct Load {
    std::string id{};
    std::string name{};
    std::string zone{};
    std::uint32_t before{};
    std::uint32_t after{};

    using Bindings = BoundMembers<&Load::id, &Load::name, &Load::zone, &Load::before, &Load::after>;
  };
  std::uint64_t epoch{};            ///< of the ring that began it; of the present one for a dry run
  std::uint32_t moving{};           ///< partitions
  std::uint32_t moves_least{};      ///< no plan with these members could move fewer
  std::uint32_t further_changes{};  ///< that follow by themselves: at most one place of a partition moves at a time
  std::uint32_t zones_before{};     ///< that the least spread preference list spans
  std::uint32_t zones_after{};
  std::vector<Move> moves{};
  std::vector<Load> loads{};
  std::string may_be_lost{};  ///< of a forced remove or a recover: what, in words; empty: nothing
  /// Of a dry run of a forced remove: those of the named nodes that were alive a short while ago. They may still be,
  /// behind a network that is cut, and would end.
  std::vector<std::string> alive_lately{};
  std::vector<std::string> warnings{};  ///< what may not have been meant, in sentences
  /// The most nodes with which one node shares partitions. Set if a machine has several members.
  std::optional<std::uint32_t> partners_before{};
  std::optional<std::uint32_t> partners_after{};

  using Bindings = BoundMembers<&ChangeReport::epoch, &ChangeReport::moving, &ChangeReport::moves_least,
                                &ChangeReport::further_changes, &ChangeReport::zones_before, &ChangeReport::zones_after,
                                &ChangeReport::moves, &ChangeReport::loads, &ChangeReport::may_be_lost,
                                &ChangeReport::alive_lately, &ChangeReport::warnings>;
};

/// How far the change that is under way has come.
struct ChangeStatus {
  /// A node that fetches partitions which it is going to own.
  struct Newcomer {
    std::string id{};
    std::uint32_t arriving{};  ///< partitions that it does not hold yet
    std::uint32_t arrived{};
    std::uint64_t rows{};  ///< fetched so far
    std::uint64_t bytes{};
    std::vector<std::string> waits_for{};  ///< nodes that have what it needs, and do not answer
    bool silent{};                         ///< it has not reported since the change began

    using Bindings = BoundMembers<&Newcomer::id, &Newcomer::arriving, &Newcomer::arrived, &Newcomer::rows,
                                  &Newcomer::bytes, &Newcomer::waits_for, &Newcomer::silent>;
  };
  std::string stage{};     ///< "read_old": writes go to old and new owners, reads to the old; then "read_new"
  std::uint32_t moving{};  ///< partitions
  std::chrono::milliseconds since{};  ///< the asked node has gone by this stage for so long
  std::vector<std::string> joining{};
  std::vector<std::string> leaving{};
  std::vector<Newcomer> newcomers{};

  using Bindings = BoundMembers<&ChangeStatus::stage, &ChangeStatus::moving, &ChangeStatus::since,
                                &ChangeStatus::joining, &ChangeStatus::leaving, &ChangeStatus::newcomers>;
};

/// The result of a change of users, or of Client::finish_upgrade().
struct PolicyReport {
  std::uint64_t epoch{};                ///< of a ring that has the change
  bool changed{};                       ///< false if the cluster had it already
  std::vector<std::string> unaware{};   ///< names of the members that have not confirmed it; they learn it on contact
  std::vector<std::string> warnings{};  ///< matters to check

  using Bindings = BoundMembers<&PolicyReport::epoch, &PolicyReport::changed, &PolicyReport::unaware>;
};

/// A node that would like to join, and waits for an operator or for the change before it.
struct WaitingJoiner {
  std::string id{};
  std::string name{};
  std::string peer_address{};

  using Bindings = BoundMembers<&WaitingJoiner::id, &WaitingJoiner::name, &WaitingJoiner::peer_address>;
};

}  // namespace starling::api
