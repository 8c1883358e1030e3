#pragma once

#include <cstdint>
#include <optional>

#include "base/quorum_level.hpp"
#include "base/time.hpp"

namespace starling::wire {

/// The settings of one node that should agree with the ring, or with those of the other members.
struct Settings {
  std::optional<std::uint32_t> replicas{};  ///< these three only if the operator has set them
  std::optional<std::uint32_t> partitions{};
  std::optional<std::uint32_t> expected_nodes{};
  QuorumLevel read{};
  QuorumLevel write{};
  Duration probe_period{};
  bool durable{};  ///< its writes survive a power loss
  friend bool operator==(const Settings&, const Settings&) = default;
};

}  // namespace starling::wire
