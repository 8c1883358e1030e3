#pragma once

#include <cstdint>
#include <string>

namespace starling::wire {

/// How far a member has come in erasing deleted data (docs/internals/erasure.md). Times are cluster times in
/// milliseconds since 1970, and 0 is none.
struct ErasureReport {
  std::uint64_t ordered_ms{};    ///< of the last order to erase
  std::uint64_t delivered_ms{};  ///< it has no hints from before this time
  std::uint64_t rows_ms{};       ///< its rows hold nothing that was deleted before this time
  std::uint64_t files_ms{};      ///< nor do its files
  std::uint64_t cluster_ms{};    ///< nor any member's, as far as it knows
  std::uint64_t tried_ms{};      ///< the last order for which it has erased all that it could
  bool stalled{};                ///< its rows will not be clean without an operator, or for long
  std::string waits_for{};       ///< one word; empty if it is idle
  std::string reason{};          ///< the same as a predicate for its name
  friend bool operator==(const ErasureReport&, const ErasureReport&) = default;
};

}  // namespace starling::wire
