#pragma once

#include <cstdint>
#include <optional>

#include "base/random.hpp"
#include "common/load/keys.hpp"
#include "common/load/plan.hpp"

namespace starling::bench {

enum class Kind : std::uint8_t {
  read,
  update,             ///< in place of what is there
  insert,             ///< of a key that is not there
  read_modify_write,  ///< counted as one
  removal,            ///< of what is there
  query,              ///< of a range of items
};

/// Draws the operations of a workload.
class Mix {
 public:
  explicit Mix(const Plan& plan);

  struct Drawn {
    Kind kind{};
    std::uint64_t key{};
    std::uint32_t limit{};  ///< of a query
  };
  Drawn draw();
  /// One past the highest key that may be drawn.
  std::uint64_t keys() const { return keys_; }

 private:
  std::uint64_t any_key();

  Workload workload_;
  Random random_;
  std::uint64_t keys_;
  std::uint32_t limit_;
  std::uint64_t passed_{};  ///< of those that take each key once
  std::optional<Zipfian> zipfian_;
};

}  // namespace starling::bench
