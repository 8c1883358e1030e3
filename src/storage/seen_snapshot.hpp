#pragma once

#include <cstddef>
#include <map>

#include "causal/partition_state.hpp"
#include "storage/engine.hpp"

namespace starling::storage {

/// Keeps commits small while a partition's `seen` has many gaps (causal/abbreviation.hpp). Each commit saves the states
/// that it has touched. Such a state holds its base, a reference to a snapshot in a record, and the dots added since.
///
/// A new snapshot is due when those dots have cost as many bytes as the last snapshot did.
class SeenSnapshots {
 public:
  /// Reads the snapshots, and forgets all else.
  Result<> load(Engine& engine);
  /// Returns the whole state for one that was saved.
  causal::PartitionState resolve(PartitionId partition, causal::PartitionState saved) const;
  /// Returns the state as encode_kept() does. May save or erase its snapshot in the open transaction.
  Result<Bytes> encode(Engine& engine, PartitionId partition, const causal::PartitionState& state);

 private:
  struct Snapshot {
    causal::Seen seen;
    causal::Dot reference;
    std::size_t bytes{};  ///< of its record; 0: there is none yet
    std::size_t spent{};  ///< on gaps, by the commits since
  };

  static Bytes encode_since(const Snapshot& snapshot, PartitionId partition, const causal::PartitionState& state);

  std::map<PartitionId, Snapshot> snapshots_;
};

}  // namespace starling::storage
