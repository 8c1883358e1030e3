#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "base/bytes.hpp"
#include "storage/merkle_tree.hpp"

namespace starling::storage {

/// What Merkle trees, digests, anti-entropy and expiry need to know of a row. The log engine keeps it in its index, so
/// that they need not read the row.
struct RowSummary {
  std::uint64_t actor_or_sum{};  ///< of the only sibling's dot; or RowShare::sum
  std::uint32_t n_or_live{};     ///< of that dot; or RowShare::live
  std::uint32_t expiry_s{};      ///< causal::next_expiry(), rounded down to seconds; 0: none
  bool single{};                 ///< the row has one sibling, which is no touch record
  bool spent{};                  ///< as in RowShare

  std::optional<causal::Dot> only_dot() const {
    return single ? std::optional(causal::Dot{ActorId{actor_or_sum}, n_or_live}) : std::nullopt;
  }
  /// Returns the row's share of its leaf. Its expiry is a lower bound.
  RowShare share(Token token) const;
  friend bool operator==(const RowSummary&, const RowSummary&) = default;
};

/// Summarises an encoded row without verifying its checksum. A malformed row counts nothing.
RowSummary summary_of(Token token, BytesView row);
/// Returns the same for a row that is not encoded. Needs no values but those of touch records.
RowSummary summary_of(Token token, const causal::Object& row);

/// Tells whether a scan needs a row. It may be asked ahead of the scan's visitor, or not at all.
using RowPredicate = std::function<bool(Token token, const RowSummary& summary)>;

}  // namespace starling::storage
