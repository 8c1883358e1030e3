#pragma once

#include <cstdint>

#include "base/ids.hpp"

namespace starling::storage {

/// The highest counter that a node believes one of its actors has issued.
struct ActorClaim {
  PartitionId partition;
  ActorId actor;
  std::uint64_t counter{};
};

}  // namespace starling::storage
