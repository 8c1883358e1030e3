#pragma once

#include <cstdint>

#include "causal/object.hpp"
#include "sim/model/links.hpp"

namespace starling::sim {

/// What one replica holds of one key.
struct Holding {
  HostIndex host{};
  std::size_t key{};
  causal::Object object;
  SiteIndex site{};
};

/// Hints that one machine keeps for another that is in service.
struct Owing {
  HostIndex host{};
  HostIndex to{};
  std::uint64_t hints{};
};

}  // namespace starling::sim
