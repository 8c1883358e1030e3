#pragma once

#include <map>
#include <set>
#include <vector>

#include "storage/engine.hpp"
#include "storage/reaped_dots.hpp"

namespace starling::storage {

/// Keeps the ReapedDots of each partition in a record.
class ReapedRecords {
 public:
  /// Reads the records, and forgets all else. Returns the partitions whose records are damaged.
  Result<std::vector<PartitionId>> load(Engine& engine);
  /// Writes what has changed, in the current transaction.
  Result<> save(Engine& engine);

  const ReapedDots& of(PartitionId partition) { return dots_[partition]; }
  void raise(PartitionId partition, const ReapedDots& dots);

 private:
  std::map<PartitionId, ReapedDots> dots_;
  std::set<PartitionId> unsaved_;
};

}  // namespace starling::storage
