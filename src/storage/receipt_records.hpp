#pragma once

namespace starling::storage {

/// Begins the names of the records that hold receipts of atomic writes. They change with ordinary requests, and peers
/// have them too, so the log does not copy them into its manifest.
inline constexpr const char* receipt_record_prefix = "atomic_receipts.";

}  // namespace starling::storage
