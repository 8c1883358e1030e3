#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"
#include "base/value_type.hpp"

/// The encodings that nodes and backups share. A row's *sum* is what it adds to its Merkle leaf: a hash of its live
/// dots, and 0 if it has none.
namespace starling::format {

/// Replaces the sum of a row whose saved state may not be the one that was summed. The next backup reads it again.
inline constexpr std::uint64_t unknown_sum = 1;

struct ScanRange {
  Token first, last;
  friend auto operator<=>(const ScanRange&, const ScanRange&) = default;
};
/// Ascending and disjoint.
using ScanRanges = std::vector<ScanRange>;
inline constexpr std::size_t scan_ranges_max = 512;

Bytes encode_ranges(const ScanRanges& ranges);
/// Fails with `invalid` for ranges that are too many, unordered or overlapping.
Result<ScanRanges> decode_ranges(BytesView bytes);
bool contains(const ScanRanges& ranges, Token token);

/// A row that changed: the upper 48 bits of its token, and the lower 16 of its new sum.
struct RecentChange {
  static constexpr int sum_bits = 16;
  static constexpr std::uint64_t sum_mask = (1U << sum_bits) - 1;
  std::uint64_t bits{};

  static RecentChange of(Token token, std::uint64_t sum) { return {(token.value & ~sum_mask) | (sum & sum_mask)}; }
  ScanRange tokens() const { return {{bits & ~sum_mask}, {bits | sum_mask}}; }
  bool has_sum(std::uint64_t sum) const { return ((bits ^ sum) & sum_mask) == 0; }
};

/// What one replica holds of a partition.
struct PartitionSummary {
  ScanRange tokens;
  std::vector<std::uint64_t> leaves;  ///< the sums of its Merkle tree; a power of two, and at least two
  std::vector<RecentChange> recent;   ///< may be incomplete or stale

  /// Returns the base-2 logarithm of the number of tokens in a leaf.
  int leaf_bits() const;
};

Bytes encode_summary(const PartitionSummary& summary);
std::optional<PartitionSummary> decode_summary(BytesView bytes);

/// An atomic key in a backup. Refers to the bytes that it was made or decoded from.
struct SavedRegister {
  std::uint64_t version{};
  std::uint64_t expires{};
  BytesView value;
  BytesView receipts{};
  ValueType type{};
  bool compressed{};  ///< the value is a result of compress()
};

Bytes encode_saved_register(const SavedRegister& saved);
std::optional<SavedRegister> decode_saved_register(BytesView bytes);

}  // namespace starling::format
