#pragma once

#include <optional>
#include <set>
#include <vector>

#include "sim/check/atomic_history.hpp"
#include "sim/check/violation.hpp"
#include "sim/conditions.hpp"

namespace starling::sim {

/// The time limits of the availability rule. No test extends them.
struct Grace {
  /// Half the default timeout. A slower request in a healthy cluster must be waiting for an unresponsive replica.
  Duration answer = 1s;
  /// Time after a fault to redial, rediscover members and restore local health.
  Duration settled = 10s;
  /// Time until a dead or partitioned member is suspected.
  Duration noticed = 10s;
  /// A node may exit this long after a failed write.
  Duration mended = 1s;
};

/// Rule 8 of the checker: a possible request succeeds. A request is possible if, from a grace period before its start
/// until its end:
///
/// - the contacted node and all live replicas are healthy and connected, on an undisturbed network;
/// - they share one ring, in which the partition does not move;
/// - all other replicas are down or cut off from them;
/// - the live replicas meet R or W, excluding full disks for writes and recovering partitions for reads;
/// - for an atomic write with a TTL in a cluster of two, the clocks are within a minute.
///
/// Other requests are not judged. Also, a node must not exit while its disk works, even if full.
class Availability {
 public:
  Availability(const Conditions& conditions, Grace grace = {}) : conditions_(conditions), grace_(grace) {}

  /// Checks a finished attempt.
  void judge(const Op& op, OpId id, const Attempt& attempt);
  /// Checks the last attempt of an operation on an atomic key.
  void judge(const AtomicOp& op, OpId id);
  /// Checks for unexpected exits. Call periodically and after faults.
  void poll(World& world);

  std::size_t judged() const { return judged_; }
  std::vector<Violation> take() { return verdict_.take(); }

 private:
  /// Returns the replicas that could certainly serve the attempt, if they are enough.
  std::optional<std::vector<HostIndex>> able_replicas(const Op& op, Token token, const Attempt& attempt) const;
  void demand(std::size_t key, OpId id, const Attempt& attempt, const std::vector<HostIndex>& replicas);

  const Conditions& conditions_;
  Grace grace_;
  std::set<HostIndex> ended_;  ///< hosts that had exited at the last poll
  std::size_t judged_{};
  Verdict verdict_;
};

}  // namespace starling::sim
