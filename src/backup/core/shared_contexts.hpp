#pragma once

#include <span>
#include <vector>

#include "backup/core/records.hpp"
#include "causal/baselines.hpp"

/// In an old cluster, the contexts of a partition's keys are long and nearly equal. A block of a backup then begins
/// with a record that defines a baseline (causal/baseline.hpp), and its states hold only their differences.
namespace starling::backup {

/// Returns whether share_contexts() is worth a format that older releases cannot read.
bool has_long_contexts(std::span<const Record> block);
/// Returns the block as it is stored. Requires has_long_contexts().
std::vector<Record> share_contexts(std::span<const Record> block);

/// Undoes share_contexts(), for the records of one block in their order.
class SharedContexts {
 public:
  /// Returns whether this is the record of the baseline, which belongs to no key.
  bool take(const Record& record);
  /// Gives the record its original states. Returns false if they are malformed.
  bool expand(Record& record) const;

 private:
  causal::Baselines baselines_;
};

}  // namespace starling::backup
