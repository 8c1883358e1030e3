#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/time.hpp"
#include "causal/seen.hpp"
#include "wire/site_messages.hpp"

namespace starling::sites {

/// When a checkpoint was taken.
struct Checkpoint {
  std::uint64_t time_ms{};  ///< these two as in wire::SiteCheckpointReply
  wire::Moment began{};
  Instant sent{};                          ///< by the puller's clock, before it was taken
  Instant received{};                      ///< and after
  std::vector<wire::Delivery> upstream{};  ///< what the source had got from other sites before
};

/// The checkpoints of one partition that the sink has yet to reach.
class Targets {
 public:
  /// Every write that was done at the source before the checkpoint is among `dots`, or was at the sink already.
  struct Target {
    causal::Seen dots;
    Checkpoint checkpoint;
  };

  /// Keeps only a few: the oldest, so that a sink that is far behind still reaches one, and some recent ones.
  void add(Target target);
  /// Drops the newest target that `seen` covers, and all before it. Returns its checkpoint, if there is one.
  std::optional<Checkpoint> reach(const causal::Seen& seen);
  /// Returns the newest target that was received by then, or null.
  const Target* received_by(Instant then) const;

 private:
  std::vector<Target> targets_;  ///< oldest first
};

}  // namespace starling::sites
