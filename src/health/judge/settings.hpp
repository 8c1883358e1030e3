#pragma once

#include <string>
#include <vector>

#include "health/observe/roster.hpp"

/// Compares the members' settings with the ring, and with each other.
namespace starling::health {

/// Returns a message for each setting that the ring overrides. `holder` names the nodes that have these settings.
std::vector<std::string> overridden_settings(const wire::Settings& settings, const ring::Ring& ring,
                                             std::string_view holder);
/// Returns those messages for all members that have reported, and one for each setting in which members differ.
std::vector<std::string> settings_warnings(const Roster& roster, Instant now);

/// The levels of requests that set none.
struct DefaultLevels {
  QuorumLevel r;
  QuorumLevel w;
  std::string source;  ///< "the defaults of bucket 'orders'"
};
/// Returns each pair of levels that some member uses for some bucket, once.
std::vector<DefaultLevels> default_levels(const Roster& roster, Instant now);

}  // namespace starling::health
