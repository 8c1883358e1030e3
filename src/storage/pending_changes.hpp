#pragma once

#include <cstddef>
#include <vector>

#include "causal/version_vector.hpp"
#include "storage/access.hpp"
#include "storage/commands.hpp"

namespace starling::storage {

/// What a batch has changed that is not synced yet. A loss of power may take that back, so no read may show it.
///
/// Other keys are read as they were before the batch. The context of a read has the base of its partition in it
/// (causal::fill), and a write to any key moves that base. So the base from before the batch is kept here: a context
/// that covers a lost dot would replace the write that gets this dot next.
class PendingChanges {
 public:
  /// Before a Put or a Merge is executed, with the base that its partition has then.
  void add_write(const Access& write, const causal::VersionVector& base);
  /// Before any other command is executed.
  void add(const Command& command);
  void clear();

  bool hides_all() const { return hides_all_; }
  bool hides(PartitionId partition, Token token) const;
  /// Null where no key of the partition was written. Valid until the next change.
  const causal::VersionVector* base_before(PartitionId partition) const;

 private:
  struct Write {
    PartitionId partition;
    Token token;
    friend bool operator==(const Write&, const Write&) = default;
  };

  std::vector<Write> writes_;
  std::vector<causal::VersionVector> bases_;  ///< before each of these; further ones are kept for their memory
  std::vector<PartitionId> partitions_;       ///< in which any key may have changed
  bool hides_all_{};
};

}  // namespace starling::storage
