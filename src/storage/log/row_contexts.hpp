#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "base/error.hpp"
#include "causal/baselines.hpp"
#include "causal/seen.hpp"
#include "storage/log/entry.hpp"

namespace starling::storage::log {

/// Restores the causal context of salvaged rows.
///
/// A row omits what its partition's `seen` covers. If a gap in the log hides the row's successor, the latest `seen`
/// would claim that the row replaced that successor, and a join would erase both on every replica. So a row is filled
/// from the last `seen` before its *horizon*: the first gap after it, up to which it is known to be current.
class RowContexts {
 public:
  /// Sets the number of partitions of the ring.
  void set_partitions(std::uint32_t partitions) { partitions_ = partitions; }
  causal::Baselines& baselines() { return baselines_; }
  /// Records a partition's `seen`. Call in log order.
  void add(PartitionId partition, Position horizon, const causal::Seen& seen) { seen_[{partition, horizon}] = seen; }

  /// Returns the row with its context written out. A row that does not decode is returned unchanged.
  Bytes fill(const Entry& entry, Position horizon) const;

  Bytes encode() const;
  static Result<RowContexts> decode(BytesView bytes);

 private:
  std::uint32_t partitions_{};
  causal::Baselines baselines_;
  std::map<std::pair<PartitionId, Position>, causal::Seen> seen_;
};

}  // namespace starling::storage::log
