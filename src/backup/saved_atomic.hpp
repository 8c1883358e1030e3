#pragma once

#include <optional>

#include "backup/core/records.hpp"
#include "backup/environment.hpp"

/// Atomic keys are saved as value, version and deadline. Their rows hold ballots, which mean nothing to another
/// cluster.
namespace starling::backup {

/// Lists a page of atomic keys. The listing is empty where the cluster does not support them yet.
void scan_atomic(api::Client& client, const api::ScanOptions& options, api::Callback<api::AtomicPage> then);

Record atomic_record(const api::AtomicItem& item);
/// Returns nothing for a record that atomic_record() did not make.
std::optional<api::AtomicItem> atomic_in(const Record& record);

}  // namespace starling::backup
