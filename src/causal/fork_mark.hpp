#pragma once

#include "causal/dot.hpp"

namespace starling::causal {

/// A fork made before release 0.5.0 kept issuing under its origin's actors, so one dot may name different writes in the
/// two clusters. Such a fork adds this dot, which names no write, to every partition's `seen`. From there it reaches
/// new replicas, contexts and backups.
inline constexpr Dot fork_mark{ActorId{0x666f726b}, 1};

}  // namespace starling::causal
