#pragma once

#include <cstdint>

#include "base/cluster_time.hpp"
#include "format/receipts.hpp"

/// How long a register keeps its receipts.
namespace starling::atomic {

using format::marker_id;
using format::Receipt;
using format::Receipts;
using format::undated;

/// A receipt is kept at least so long, also of a deleted key, unless its list overflows.
inline constexpr std::uint64_t retry_window_ms = 60'000;
/// The same for a write without a session, while its key exists.
inline constexpr std::uint64_t request_id_window_ms = 600'000;
/// So many receipts of each list are kept at any age, unless an erasure needs to drop one of them.
inline constexpr std::size_t receipts_kept = 16;

/// Returns a date of the past unchanged. Moves one in the future back by `set_back_ms`, and at least to the present.
/// `time.latest` must be known.
std::uint64_t corrected(std::uint64_t date_ms, const ClusterTime& time, std::uint64_t set_back_ms);

/// Lowers all times to the present, if that is known.
void date_receipts(Receipts& receipts, const ClusterTime& time, std::uint64_t set_back_ms);
/// Forgets the oldest receipts of a list that is too long, and those whose window has ended by `now_ms` but for
/// the last `kept_min`.
void trim_receipts(Receipts& receipts, std::uint64_t now_ms, std::size_t kept_min = receipts_kept);

}  // namespace starling::atomic
