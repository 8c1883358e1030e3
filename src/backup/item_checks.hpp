#pragma once

#include "backup/backup.hpp"

/// Checks that a cluster can hold the items of a backup.
namespace starling::backup {

/// Returns the reason why the cluster has no collections, if that matters for this backup.
Outcome<std::optional<std::string>> why_no_items(const Environment& environment, const Chain& chain);
/// Declares the selected buckets' items atomic where the backup's are. Reports the buckets that cannot change.
Outcome<> declare_atomic_items(const Environment& environment, const Metadata& metadata, const RestoreOptions& options,
                               DefaultsByBucket& present);

/// Decides for single items.
struct ItemCheck {
  std::optional<std::string> no_items;  ///< from why_no_items()
  DefaultsByBucket saved{}, present{};

  /// Fails if the cluster has no collections, or if the item's bucket now has items of the other kind. `name` is the
  /// stored name of any key with a value, and `effect` tells what the failure means for the restore.
  Outcome<> check(BytesView name, std::string_view effect) const;
  /// Checks all selected items before a restore. Reads the chain only if one might fail.
  Outcome<> check_all(const Environment& environment, const Chain& chain, Selection selection) const;
};

}  // namespace starling::backup
