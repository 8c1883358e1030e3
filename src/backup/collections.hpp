#pragma once

#include "backup/environment.hpp"

/// Asks a cluster about sorted collections, which it may not support.
namespace starling::backup {

/// Lists a page of plain keys or of items. The listing of items is empty where the cluster cannot have any.
void scan_plain(api::Client& client, const api::ScanOptions& options, api::Callback<api::ScanPage> then);

/// Returns whether one of the buckets has an item.
Outcome<bool> has_items(const Environment& environment, const Buckets& buckets);

/// Returns why the cluster cannot hold collections, or nothing if it can. The caller must be allowed to read `bucket`.
Outcome<std::optional<std::string>> why_no_collections(const Environment& environment, const std::string& bucket);

}  // namespace starling::backup
