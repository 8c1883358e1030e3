#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "storage/changes/reaped_dots.hpp"
#include "storage/engine.hpp"

namespace starling::storage {

/// Keeps the ReapedDots of each partition in a record, and WriteMemory::reaped_ms in another.
class ReapedRecords {
 public:
  /// Says which bounds may be too low.
  struct Gaps {
    std::vector<PartitionId> damaged;
    bool reaped_by_older_release{};  ///< which has kept no bounds
    bool has_no_record{};            ///< only an older release has run here
  };

  /// Reads the records, and forgets all else.
  Result<Gaps> load(Engine& engine);
  /// Writes what has changed, in the current transaction.
  Result<> save(Engine& engine);

  const ReapedDots& of(PartitionId partition) const;
  void raise(PartitionId partition, const ReapedDots& dots);
  std::uint64_t newest_ms() const { return newest_ms_; }
  void raise_newest(std::uint64_t unix_ms) { newest_ms_ = std::max(newest_ms_, unix_ms); }

 private:
  std::map<PartitionId, ReapedDots> dots_;
  std::map<PartitionId, ReapedDots> unsaved_;  ///< the partitions whose bounds have risen, with their saved ones
  std::uint64_t newest_ms_{};
  std::optional<std::uint64_t> saved_newest_ms_;  ///< unset if the record has to be written
};

}  // namespace starling::storage
