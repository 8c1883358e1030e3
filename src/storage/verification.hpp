#pragma once

#include <cstdint>
#include <map>

#include "storage/engine.hpp"

namespace starling::storage {

/// Tracks the partitions that may hold values whose delete this replica never applied. Only the others, the *verified*
/// ones, defend their rows against a replica that has lost them (causal/lost_row.hpp).
///
/// A partition becomes unverified when it takes over another replica's `seen` (old copies, new owners), after damage,
/// and when it reaps a tombstone beside a value (duplicates of retried writes). It is verified again once its Merkle
/// tree has matched that of every other replica.
class Verification {
 public:
  static constexpr const char* record_name = "storage.unverified";

  Result<> load(Engine& engine);
  /// Writes the set of unverified partitions in the current transaction, if it has changed.
  Result<> save(Engine& engine);

  /// Returns 0 for a verified partition, and otherwise a number that changes with each invalidate().
  std::uint64_t stamp(PartitionId partition) const;
  void invalidate(PartitionId partition);
  /// Marks the partition as verified, unless it was invalidated after `compared_at` was its stamp.
  void confirm(PartitionId partition, std::uint64_t compared_at);

 private:
  std::map<PartitionId, std::uint64_t> stamps_;
  std::uint64_t last_stamp_{};
  bool changed_{};
};

}  // namespace starling::storage
