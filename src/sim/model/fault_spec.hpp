#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/model/fault.hpp"

namespace starling::sim {

/// A fault as data, from which the simulator builds it again, whatever the seed would draw.
struct FaultSpec {
  FaultKind kind{};
  SiteIndex site{};
  std::size_t subject{};  ///< as in Fault
  Duration begins{};      ///< after the start of the workload
  Duration ends{};
  std::vector<std::uint64_t> choices{};
  std::string description{};  ///< unless it is empty, the fault that is built must have this one

  bool operator==(const FaultSpec&) const = default;
};

/// Returns the specification of a fault whose workload began at `start`.
FaultSpec spec_of(const Fault& fault, Instant start);

/// Returns "KIND SITE SUBJECT BEGINS ENDS CHOICE...: DESCRIPTION", with the times in seconds.
std::string to_text(const FaultSpec& spec);
/// Parses that text. Returns nothing if it is malformed, or if the fault would end before it begins.
std::optional<FaultSpec> parse_fault_spec(std::string_view text);

}  // namespace starling::sim
