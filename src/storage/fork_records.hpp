#pragma once

#include <map>
#include <string>

#include "base/bytes.hpp"

namespace starling::storage {

/// Holds the name under which the directory was last forked.
inline constexpr const char* fork_record = "fork";
/// Present once a fork has discarded its origin's actors. Releases before 0.5.0 remove it when they fork again.
inline constexpr const char* own_actors_record = "fork.own_actors";

/// Returns whether the directory may have issued dots under its origin's actors, and still lacks causal::fork_mark.
inline bool is_unmarked_fork(const std::map<std::string, Bytes>& records) {
  return records.contains(fork_record) && !records.contains(own_actors_record);
}

}  // namespace starling::storage
