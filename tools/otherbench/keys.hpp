#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/random.hpp"
#include "otherbench/plan.hpp"

namespace starling::otherbench {

/// The subset of kvbench's keys that one server receives.
class Keys {
 public:
  Keys(const Plan& plan, const Target& target, std::uint64_t seed);

  /// Returns a random key, or when loading, each key once.
  std::optional<std::string> draw();

 private:
  bool each_once_;
  std::vector<std::uint32_t> numbers_;
  std::size_t next_{};
  Random random_;
};

}  // namespace starling::otherbench
