#pragma once

#include <cstdint>
#include <optional>

#include "base/time.hpp"

namespace starling::runtime {

/// Makes the allocator reuse large blocks instead of returning each to the kernel.
void keep_freed_memory();

/// Decides when jemalloc returns freed memory at once. Otherwise it keeps it for ten seconds, and a burst of large
/// values takes up to twice the memory that the requests hold.
class FreedMemory {
 public:
  /// Under a small limit, freed memory is never kept.
  explicit FreedMemory(std::uint64_t memory_limit);
  /// `in_burst`: requests and responses hold much of their budget.
  void update(bool in_burst, Instant now);

 private:
  bool is_scarce_;
  std::optional<Instant> last_burst_;  ///< set while memory is returned at once because of it
};

}  // namespace starling::runtime
