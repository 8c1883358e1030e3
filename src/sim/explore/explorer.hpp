#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/check/violation.hpp"

/// Searches a small case completely: runs it once for every placement of a few deviations from its normal order.
///
/// A case is a deterministic function. Wherever it could deviate, it asks its Deviations whether to do so. No state is
/// saved: each placement is a run from the start, so a case can use all of the simulator.
namespace starling::sim {

/// The numbers of the opportunities at which a run deviates, in ascending order.
using Placement = std::vector<std::size_t>;

class Deviations {
 public:
  explicit Deviations(Placement placement = {}) : placement_(std::move(placement)) {}

  /// Counts an opportunity, and returns whether the run deviates at it. Calls `describe` if so.
  bool take(const std::function<std::string()>& describe);

  std::size_t opportunities() const { return opportunities_; }
  /// Returns the descriptions of the deviations so far.
  const std::vector<std::string>& taken() const { return taken_; }

 private:
  Placement placement_;
  std::size_t opportunities_{};
  std::vector<std::string> taken_;
};

using Case = std::function<std::vector<Violation>(Deviations&)>;

struct Counterexample {
  Placement placement;
  std::vector<std::string> deviations;
  std::vector<Violation> violations;

  std::string describe() const;
};

struct Exploration {
  std::size_t runs{};
  std::optional<Counterexample> found{};
};

/// Tries every placement of up to `deviations_max` deviations, fewer ones first. Stops at the first violation.
Exploration explore(const Case& run, std::size_t deviations_max);

}  // namespace starling::sim
