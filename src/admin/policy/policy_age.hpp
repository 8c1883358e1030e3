#pragma once

#include <map>
#include <optional>

#include "expiry/cluster_clock.hpp"
#include "health/observe/roster.hpp"
#include "port/outbox.hpp"
#include "recovery/actor_check.hpp"
#include "ring/ring.hpp"
#include "topology/register.hpp"
#include "wire/messages.hpp"

namespace starling::admin {

/// Decides whether this node's list of users is recent enough to serve them.
///
/// The list is *confirmed* as of a time if a majority of the voters, each asked at that time or later, has accepted no
/// ring after this node's. No change can have been acknowledged before then that the list lacks. The questions are the
/// clock probes. Counting from the question keeps replies that waited out a freeze from looking fresh.
///
/// Users are refused when the list has gone unconfirmed
///  - for `grace` since the node heard of a ring that it has not adopted, unless that ring has the same users, or
///  - for security.stale_after, if that is set.
class PolicyAge {
 public:
  /// `stale_after` is kept by reference, because a reload changes it.
  PolicyAge(const health::Roster& roster, topology::Register& votes, const recovery::ActorCheck& actor_check,
            expiry::ClusterClock& clock, const std::optional<Duration>& stale_after, Instant started)
      : roster_(roster),
        votes_(votes),
        actor_check_(actor_check),
        clock_(clock),
        stale_after_(stale_after),
        started_(started) {}

  static constexpr Duration grace = 5s;

  /// Returns the epoch of the last ring that this node has adopted or accepted, or 0 if it may have forgotten one.
  Epoch last_vote() const;

  void on_reply(NodeId from, const wire::ClockReply& reply, Instant now);
  /// Takes a decided ring before it is saved, which may take long or fail.
  void on_decided(const ring::Ring& present, const ring::Ring& next);
  void after_step(Instant now, WallTime wall);
  void ask_all(const port::View& view, port::Outbox& out) { clock_.probe_all(view, out); }
  /// Asks all members when time runs short. Call it once a second.
  void poll(const port::View& view, port::Outbox& out);

  /// Returns the time since the last confirmation, or since the start if there was none.
  Duration age(Instant now, WallTime wall) const;
  bool was_confirmed() const { return confirmed_.has_value(); }
  bool is_confirmed_since(Instant time) const { return confirmed_ && confirmed_->at >= time; }
  /// Fails with `not_ready` while users are refused.
  Result<> check(Instant now, WallTime wall) const;

 private:
  /// By both clocks, because the monotonic one may stand still while a machine is suspended.
  struct Moment {
    Instant at;
    WallTime wall;
  };
  struct Vote {
    Moment asked;
    Epoch epoch;
  };

  void confirm(const Moment& now);

  const health::Roster& roster_;
  topology::Register& votes_;
  const recovery::ActorCheck& actor_check_;
  expiry::ClusterClock& clock_;
  const std::optional<Duration>& stale_after_;
  Instant started_;
  std::map<NodeId, Vote> replies_;
  bool recount_{true};
  std::optional<Moment> confirmed_;
  std::map<Epoch, Instant> missed_;  ///< and when each was first heard of
  Epoch decided_;
  Epoch same_users_;  ///< of a later ring that has this node's users
  std::optional<Instant> pending_since_;
};

/// The refusal of a node with security.stale_after, until the first confirmation.
std::unexpected<Error> users_unconfirmed();

}  // namespace starling::admin
