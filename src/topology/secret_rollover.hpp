#pragma once

#include <optional>

#include "port/outbox.hpp"
#include "port/peers.hpp"
#include "topology/epoch_watch.hpp"
#include "topology/register.hpp"

namespace starling::topology {

/// Advances the policy's secret through its stages (ring::SecretStage). Any member proposes the next stage:
///
/// - `signing` once all members have the secret, so that each can verify every context. A member that is unreachable
///   for the grace period is not awaited: it fetches the ring when it returns.
/// - `exclusive` once all reachable members have signed with it for the grace period.
///
/// The time is measured in memory, by each member; it needs no wall clock.
class SecretRollover {
 public:
  SecretRollover(NodeId self, Duration grace) : self_(self), grace_(grace) {}

  /// Call it about once per second.
  void poll(const port::View& view, const EpochWatch& epochs, Register& votes, port::Outbox& out);

 private:
  struct Progress {
    ring::SecretStage stage{};
    Epoch epoch;                          ///< of a ring with that stage
    std::optional<Instant> confirmed_at;  ///< by all reachable members
  };

  NodeId self_;
  Duration grace_;
  std::optional<Progress> progress_;
};

}  // namespace starling::topology
