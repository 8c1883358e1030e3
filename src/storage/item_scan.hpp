#pragma once

#include <optional>
#include <vector>

#include "base/error.hpp"
#include "causal/seen.hpp"
#include "ring/item.hpp"

namespace starling::storage {

/// Makes a Scan visit items of one collection, in the order of their sort keys.
struct ItemScan {
  ring::ItemRange range;
  std::vector<Bytes> names{};  ///< if there are any, only these sort keys; ascending, and the range goes forwards
  /// If set, the scan finds the items that have other dots than these, and returns their keys with empty objects. It
  /// may add items whose new dots have been replaced since. The range goes forwards.
  std::optional<causal::Seen> changed_since{};

  /// Returns whether the answer has ScanAnswer::seen.
  bool reports_seen() const { return changed_since || !names.empty(); }
  friend bool operator==(const ItemScan&, const ItemScan&) = default;
};

Bytes encode(const ItemScan& scan);
/// Fails with `malformed`.
Result<ItemScan> decode_item_scan(BytesView bytes);

}  // namespace starling::storage
