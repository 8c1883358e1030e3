#pragma once

#include <optional>
#include <vector>

#include "base/error.hpp"
#include "causal/codec.hpp"
#include "causal/seen.hpp"
#include "format/key.hpp"

namespace starling::storage {

/// What a watch tells a replica of its pass over a range. Release 0.5.0 neither sends nor reads it.
struct WatchPass {
  bool continued{};      ///< the range is only the rest of the watch's, so the scan does not subscribe
  causal::Seen until{};  ///< unless empty, the changes with other dots may be left to the next pass
  causal::Seen known{};  ///< ScanAnswer::seen abbreviates none of these
  /// Delivered values that some replica has lacked. One that a resync has skipped counts as a reaped delete.
  causal::Seen unsettled{};
  friend bool operator==(const WatchPass&, const WatchPass&) = default;
};

/// Makes a Scan visit items of one collection, in the order of their sort keys.
struct ItemScan {
  ring::ItemRange range;
  std::vector<Bytes> names{};  ///< if there are any, only these sort keys; ascending, and the range goes forwards
  /// If set, the scan finds the items that have other dots than these, and returns their keys with empty objects. It
  /// may add items whose new dots have been replaced since. The range goes forwards.
  std::optional<causal::Seen> changed_since{};
  WatchPass pass{};
  /// Allows ScanAnswer::packed, if all rows of the page are simple (simple_item.hpp).
  bool packs{};

  /// Returns whether the answer has ScanAnswer::seen.
  bool reports_seen() const { return changed_since || !names.empty(); }
  friend bool operator==(const ItemScan&, const ItemScan&) = default;
};

ring::Key item_key(const ring::ItemRange& range, BytesView sort_key);

struct ScanAnswer;
/// Turns the page's packed items, if any, into its first rows.
void unpack(ScanAnswer& page, const ring::ItemRange& range);

/// Leaves out ItemScan::pass, and ItemScan::packs, which is only for the own node.
Bytes encode(const ItemScan& scan);
Bytes encode(const WatchPass& pass);
/// Fails with `malformed`.
Result<ItemScan> decode_item_scan(BytesView bytes, BytesView pass = {}, const causal::Baselines* baselines = nullptr);

}  // namespace starling::storage
