#pragma once

#include <optional>
#include <vector>

#include "health/observe/roster.hpp"
#include "port/client.hpp"

namespace starling::admin {

/// An empty node that asks to join under a member's name and address. It replaces that member under a new id, because
/// the member's votes are gone with its directory. Should the directory return, it hands over its data,
/// and is then empty and takes over in turn.
struct Takeover {
  wire::JoinAsk successor;
  NodeId predecessor;
  std::optional<port::Problem> obstacle;  ///< absent if it can begin
};

std::vector<Takeover> takeovers(const health::Roster& roster, Instant now);

/// Returns whether the change under way only adds a node that has a successor already, so that it can never end.
bool is_joiner_lost(const health::Roster& roster, Instant now);

}  // namespace starling::admin
