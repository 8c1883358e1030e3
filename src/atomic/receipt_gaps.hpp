#pragma once

#include <cstdint>
#include <map>

#include "base/time.hpp"
#include "ring/ring.hpp"

namespace starling::atomic {

/// Tracks which receipts this node may lack for each partition that it has fetched in a ring change. It lacks those
/// from before the change until it has copied them from a majority of the old replicas, and then only what they lacked.
class ReceiptGaps {
 public:
  /// Opens the gap of a partition that has begun to move. Returns false if that move is already known.
  bool open(PartitionId partition, const ring::Ring& ring, NodeId self);
  /// Dates the gaps whose first stage is over; until then the old replicas may not know of the move. Returns whether
  /// any gap is still undated.
  bool date(const ring::Ring& ring, Instant now);
  /// Records a whole copy of the source's receipts, begun after the last open(). It had all that are younger than
  /// `remembered_ms`.
  void on_copied(NodeId source, std::uint64_t remembered_ms, Instant now);

  /// Returns the age below which the partition has no gap.
  std::uint64_t remembered_ms(PartitionId partition, const ring::Ring& ring, Instant now) const;
  /// Returns the same for all partitions of `owner`.
  std::uint64_t remembered_ms(NodeId owner, const ring::Ring& ring, Instant now) const;

 private:
  /// Each time is the latest at which a missing receipt can have been issued.
  struct Gap {
    Epoch version;
    Instant previous;  ///< of the gap that this one replaced
    Instant moved;
    std::map<NodeId, Instant> sources{};
  };
  Instant end_of(PartitionId partition, const ring::Ring& ring) const;

  std::map<PartitionId, Gap> gaps_;
};

}  // namespace starling::atomic
