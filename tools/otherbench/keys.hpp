#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/random.hpp"
#include "common/load/mix.hpp"
#include "otherbench/plan.hpp"
#include "otherbench/protocol.hpp"

namespace starling::otherbench {

/// The subset of kvbench's keys that one server receives.
class Keys {
 public:
  Keys(const Plan& plan, const Target& target, std::uint64_t seed);

  /// Returns a request for a random key, or when loading, for each key once.
  std::optional<Request> draw();

 private:
  bool each_once_;
  std::vector<std::uint32_t> numbers_;
  std::size_t next_{};
  Random random_;
  std::optional<bench::Mix> mix_;  ///< of workload e
};

}  // namespace starling::otherbench
