#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "base/random.hpp"

namespace starling::sim {

/// The random decisions that make up a fault, such as its hosts or its rate of loss. They are either drawn and
/// recorded, or replayed from such a record. The methods are those of Random.
class Choices {
 public:
  explicit Choices(Random& random) : random_(&random) {}
  explicit Choices(std::vector<std::uint64_t> record) : record_(std::move(record)) {}

  std::uint64_t below(std::uint64_t bound) {
    if (random_ != nullptr) return record_.emplace_back(random_->below(bound));
    const std::uint64_t choice = replay();
    is_in_range_ = is_in_range_ && choice < bound;
    return is_in_range_ ? choice : 0;
  }
  bool chance(std::uint64_t numerator, std::uint64_t denominator) { return below(denominator) < numerator; }
  Random fork() { return Random(random_ != nullptr ? record_.emplace_back(random_->next()) : replay()); }

  /// Returns the choices that were drawn since the last call.
  std::vector<std::uint64_t> take_record() { return std::exchange(record_, {}); }
  /// Returns whether the replay has used each recorded choice, and needed no other.
  bool fits() const { return is_in_range_ && replayed_ == record_.size(); }

 private:
  std::uint64_t replay() { return replayed_++ < record_.size() ? record_[replayed_ - 1] : 0; }

  Random* random_{};  ///< null during a replay
  std::vector<std::uint64_t> record_;
  std::size_t replayed_{};
  bool is_in_range_ = true;
};

}  // namespace starling::sim
