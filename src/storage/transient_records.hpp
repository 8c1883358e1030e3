#pragma once

#include <array>
#include <string>
#include <string_view>

#include "base/ids.hpp"

namespace starling::storage {

/// Begins the names of the records in which 0.4.0 keeps the receipts of atomic writes.
inline constexpr const char* receipt_record_prefix = "atomic_receipts.";
/// Followed by a page's number (atomic/offload.hpp).
inline constexpr std::string_view offloaded_receipts_prefix = "atomic_offloaded.";
/// Holds the last vote on an atomic key that this node has seen of each peer.
inline constexpr const char* witnessed_votes_record = "atomic_witnessed";
/// Holds the hashes of earlier rings (topology/ring_chain.hpp). Peers have them too.
inline constexpr const char* ring_chain_record = "ring_chain";
/// Followed by a partition's number (seen_snapshot.hpp).
inline constexpr std::string_view seen_record_prefix = "storage.seen.";
/// Likewise (changes/reaped_dots.hpp).
inline constexpr std::string_view reaped_dots_prefix = "storage.reaped_dots.";
/// Followed by the name of an update (causal/baselines.hpp). These never change, and a salvage finds them in the log.
inline constexpr std::string_view baseline_prefix = "baselines.";
/// Followed by a page's place (spilled_retries.hpp).
inline constexpr std::string_view spilled_retries_prefix = "storage.retries.";

/// Rows and partition states cannot be read without their baselines, so each update is in two records.
inline std::array<std::string, 2> baseline_records_of(std::uint64_t update) {
  return {std::string(baseline_prefix) + "a." + to_hex(update), std::string(baseline_prefix) + "b." + to_hex(update)};
}

/// Returns whether the record changes with ordinary requests and is not needed after a salvage. The log does not copy
/// such records into its manifest.
inline bool is_transient_record(std::string_view name) {
  return name.starts_with(receipt_record_prefix) || name.starts_with(seen_record_prefix) ||
         name.starts_with(spilled_retries_prefix) || name.starts_with(offloaded_receipts_prefix) ||
         name.starts_with(reaped_dots_prefix) || name.starts_with(baseline_prefix) || name == witnessed_votes_record ||
         name == ring_chain_record;
}

}  // namespace starling::storage
