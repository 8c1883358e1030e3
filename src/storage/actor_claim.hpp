#pragma once

#include <cstdint>

#include "base/ids.hpp"

namespace starling::storage {

/// A node's word that this actor of its own has issued no more than so many dots.
struct ActorClaim {
  PartitionId partition;
  ActorId actor;
  std::uint64_t counter{};
};

}  // namespace starling::storage
