#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "sim/check/register_model.hpp"

namespace starling::sim::model {

/// The steps that a search has not placed yet, indexed to find those that may come next and to recognise dead ends.
class RemainingSteps {
 public:
  using Index = std::size_t;

  struct Candidates {
    std::vector<Index> answered;  ///< by their end
    Instant horizon = never;      ///< the first of these ends; no step that begins later can come next
  };

  explicit RemainingSteps(std::span<const Step> steps);

  void take(Index step) { set_remaining(step, false); }
  /// Undoes the latest take().
  void put_back(Index step) { set_remaining(step, true); }
  bool contains(Index step) const { return remaining_[step]; }
  std::size_t answered() const { return answered_.size(); }

  Candidates candidates() const;
  /// Returns the writes in doubt that have begun and may apply in this state, only the first of equal ones.
  std::vector<Index> in_doubt(const State& state, Instant horizon) const;
  /// Returns a remaining step whose answer can never be given after this change.
  std::optional<Index> stranded_by(const State& from, const State& to) const;

 private:
  using Ordered = std::set<std::pair<std::int64_t, Index>>;

  void set_remaining(Index step, bool remaining);
  /// Returns a number that no step lowers: the value of a key that only counts up, otherwise a measure of the version.
  std::int64_t rank(const State& state) const;
  /// Returns the highest rank of a state in which this answer is possible.
  std::optional<std::int64_t> rank_max(const Transition& transition) const;

  std::span<const Step> steps_;
  bool counts_up_;
  std::vector<bool> remaining_;
  std::vector<std::optional<Index>> next_equal_;  ///< among the writes in doubt
  std::set<Index> answered_;
  Ordered by_rank_max_;
  Ordered readers_;   ///< by text
  Ordered writers_;   ///< by text
  Ordered in_doubt_;  ///< by condition
};

}  // namespace starling::sim::model
