#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "storage/bucket_index.hpp"
#include "storage/log/entry.hpp"
#include "storage/log/index.hpp"
#include "storage/row_summary.hpp"

namespace starling::storage::log {

/// All that is known of a row without reading it.
struct RowLabel {
  BucketIndex::Id space{};
  RowContent content{};
  RowSummary summary{};
};

/// Keeps the rows' labels in their slots, and a BucketIndex in step with them.
class RowLabels {
 public:
  /// Returns an empty label for an erasure, or an entry of another table. Parses the row unless its `object` is given.
  RowLabel label_of(const Entry& entry, const causal::Object* object = nullptr);
  RowLabel label_of(const Index::Slot& slot) const;
  static BucketIndex::Id space_of(const Index::Slot& slot) { return slot.tag >> flag_bits; }
  static RowSummary summary_in(const Index::Slot& slot);

  /// Acts as Index::set() on the index of the rows. Returns the previous place and label.
  std::pair<Place, RowLabel> set(Index& rows, SlotId id, Place place, const RowLabel& label);

  BucketIndex& buckets() { return buckets_; }
  const BucketIndex& buckets() const { return buckets_; }
  /// Estimates the memory in use outside the slots.
  std::uint64_t memory_bytes() const { return buckets_.memory_bytes() + chunk_bytes_.size() * map_node_bytes; }

 private:
  static constexpr unsigned flag_bits = 4;
  static constexpr std::uint64_t map_node_bytes = 64;

  BucketIndex buckets_;
  std::map<SlotId, std::uint64_t> chunk_bytes_;  ///< of the rows that hold manifests
};

}  // namespace starling::storage::log
