#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/time.hpp"
#include "causal/seen.hpp"

namespace starling::sites {

/// The checkpoints of one partition that the sink has yet to reach.
class Targets {
 public:
  /// Every write that was done at the source by `time_ms` is among `dots`, or was at the sink before.
  struct Target {
    causal::Seen dots;
    std::uint64_t time_ms{};
    Instant received;
  };

  /// Keeps only a few: the oldest, so that a sink that is far behind still reaches one, and some recent ones.
  void add(Target target);
  /// Drops the newest target that `seen` covers, and all before it. Returns its time, if there is one.
  std::optional<std::uint64_t> reach(const causal::Seen& seen);
  /// Returns the newest target that was received by then, or null.
  const Target* received_by(Instant then) const;

 private:
  std::vector<Target> targets_;  ///< oldest first
};

}  // namespace starling::sites
