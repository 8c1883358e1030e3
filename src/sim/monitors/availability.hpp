#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "sim/check/atomic_history.hpp"
#include "sim/check/violation.hpp"
#include "sim/monitors/conditions.hpp"

namespace starling::sim {

/// The time limits of docs/reference/guarantees.md for availability. No test extends them.
struct Grace {
  /// Half the default timeout. A slower request in a healthy cluster must be waiting for an unresponsive replica.
  static constexpr Duration answer = 1s;
  /// Time after a start, a freeze or a disk fault to connect and restore local health.
  static constexpr Duration started = 3s;
  /// Time after a network fault to redial and rediscover members.
  static constexpr Duration settled = 10s;
  /// Time until a silent or partitioned member is suspected.
  static constexpr Duration suspected = 10s;
  /// Time until its peers take it for hung, and send their requests elsewhere. That needs a finished upgrade.
  static constexpr Duration hung = 2s;
  /// Time for news to reach every connected node. A node may also exit this long after a failed write.
  static constexpr Duration mended = 1s;
};

/// The rule "availability": a request succeeds within Grace::answer if the node that it asks can reach a quorum of
/// serving replicas, whatever state the others are in. And the rule "exits": a node does not exit while its disk works,
/// even if full.
class Availability {
 public:
  Availability(const Conditions& conditions, Verdict& verdict) : conditions_(conditions), verdict_(verdict) {}

  /// Checks the last attempt of an operation.
  void judge(const Op& op, OpId id);
  void judge(const AtomicOp& op, OpId id, Token token);
  /// Returns why the last attempt may not have been in touch with a read quorum of its key.
  std::optional<Exemption> find_disturbance(const Op& op) const;
  /// Checks for unexpected exits. Call periodically and after faults.
  void poll(World& world);

 private:
  /// What a request needs.
  struct Needs {
    std::optional<Token> token{};  ///< none: every partition
    std::optional<Op::Strength> read{};
    std::optional<Op::Strength> write{};
    bool chooses_replica{};  ///< it depends on the node's belief of which replicas are up
    bool upgrade{};
    Duration wait{};  ///< it may take so much longer
  };

  void judge(const Needs& needs, const std::vector<Attempt>& attempts, std::size_t key, OpId id);
  /// Returns why the attempt need not succeed.
  std::optional<Exemption> find_obstacle(const Needs& needs, const Attempt& attempt) const;
  std::optional<Exemption> find_obstacle(const Needs& needs, const Attempt& attempt, PartitionId partition) const;
  /// Returns why the attempt may have failed as it did.
  std::optional<Exemption> excuse_failure(Needs needs, const std::vector<Attempt>& attempts) const;
  std::optional<Exemption> excuse_delay(const Needs& needs, const std::vector<Attempt>& attempts) const;

  const Conditions& conditions_;
  Verdict& verdict_;
  std::map<NodeId, std::set<HostIndex>> hosts_of_;  ///< all that have ever had the identity
  std::set<HostIndex> running_;                     ///< at the last poll
  std::set<HostIndex> ended_;                       ///< hosts that had failed at the last poll
};

}  // namespace starling::sim
