#pragma once

#include <cstddef>
#include <vector>

#include "causal/version_vector.hpp"
#include "storage/access.hpp"
#include "storage/commands.hpp"

namespace starling::storage {

/// Tracks the unsynced changes of a batch. A power loss may undo them, so reads must not see them.
///
/// Other keys are read as they were before the batch. The context of a read has the base of its partition in it
/// (causal::fill), and a write to any key moves that base. So the base from before the batch is kept here: a context
/// that covers a lost dot would replace the write that gets this dot next.
class PendingChanges {
 public:
  /// Records a Put or Merge before it runs, with the current base of its partition.
  void add_write(const Access& write, const causal::VersionVector& base);
  /// Records any other command before it runs.
  void add(const Command& command);
  void clear();

  bool hides_all() const { return hides_all_; }
  bool hides(PartitionId partition, Token token) const;
  bool hides_any(PartitionId partition) const { return hides(partition, {}) || base_before(partition) != nullptr; }
  /// Returns the base from before the batch, or null if the partition is unchanged. Valid until the next change.
  const causal::VersionVector* base_before(PartitionId partition) const;

 private:
  struct Write {
    PartitionId partition;
    Token token;
    friend bool operator==(const Write&, const Write&) = default;
  };

  std::vector<Write> writes_;
  std::vector<causal::VersionVector> bases_;  ///< their bases before the batch; extra elements are reused
  std::vector<PartitionId> partitions_;       ///< in which any key may have changed
  bool hides_all_{};
};

}  // namespace starling::storage
