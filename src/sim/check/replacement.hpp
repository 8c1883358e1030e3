#pragma once

#include <optional>
#include <vector>

#include "sim/check/key_history.hpp"

/// Which values a read must lack, and which it may lack. The two differ by what clients cannot know, which must neither
/// excuse a loss nor accuse a node.
namespace starling::sim {

/// Returns a write that has certainly replaced the put, directly or through others, and that the read shows or must
/// reflect.
std::optional<OpId> find_replacement(const KeyHistory& key, OpId put, const Op& read, Exemptions allowed);

/// Returns the puts that the read must reflect and lacks, although neither a value that it shows, nor a delete, nor a
/// deadline explains that.
std::vector<OpId> find_missing(const KeyHistory& key, const Op& read, Exemptions allowed);

}  // namespace starling::sim
