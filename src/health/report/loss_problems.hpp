#pragma once

#include <vector>

#include "port/client.hpp"

namespace starling::health {

struct Losses {
  std::uint64_t rows{};           ///< that any replica has lost lately without noticing
  std::uint64_t sloppy_writes{};  ///< damaged while this node kept them for others
  bool only_copy{};               ///< this node has lost data that has no other replica
};

/// Returns the status problems about lost rows, and about damage that no other replica can repair.
std::vector<port::Problem> loss_problems(const Losses& losses);

}  // namespace starling::health
