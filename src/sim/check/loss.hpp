#pragma once

#include "base/time.hpp"
#include "sim/model/links.hpp"

namespace starling::sim {

/// A machine lost what it had acknowledged: its directory was wiped or replaced by an older copy,
/// or it stays dead. What a store promises then rests on the other replicas.
struct Loss {
  HostIndex host{};
  Instant since;  ///< what it acknowledged from then
  Instant until;  ///< until then may be gone
  Instant shows;  ///< from when on it answers as one that has forgotten
  bool silent{};  ///< or never answers again, under the name that it had
  bool evident{};  ///< the node can tell without its peers, and so refuses reads until it has caught up

  bool may_go_unnoticed() const { return !silent && !evident; }
};

}  // namespace starling::sim
