#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "storage/merkle_tree.hpp"

namespace starling::storage {

/// Returns a row's digest for Scan::known: a hash of its token and all its dots. A row with a tombstone gets 0, which
/// matches nothing: the sum omits tombstones, and a retry record can be marked without a new dot.
inline std::uint64_t scan_digest(const RowShare& share) { return share.spent != 0 ? 0 : share.sum; }

/// Matches a replica's rows against Scan::known.
class KnownRows {
 public:
  explicit KnownRows(std::span<const std::uint64_t> digests) : matched_(digests.size()) {
    for (std::uint32_t position = 0; position < digests.size(); ++position)
      if (digests[position] != 0) sorted_.emplace_back(digests[position], position);
    std::ranges::sort(sorted_);
  }

  bool empty() const { return sorted_.empty(); }

  /// Returns whether the row is known, and records the match.
  bool confirm(const RowShare& share) {
    const std::uint64_t digest = scan_digest(share);
    const auto found = std::ranges::lower_bound(sorted_, digest, {}, &Entry::first);
    if (found == sorted_.end() || found->first != digest) return false;
    matched_[found->second] = true;
    return true;
  }

  /// Returns ScanAnswer::confirmed.
  std::vector<std::uint32_t> confirmed() const {
    std::vector<std::uint32_t> positions;
    for (std::uint32_t position = 0; position < matched_.size(); ++position)
      if (matched_[position]) positions.push_back(position);
    return positions;
  }

 private:
  using Entry = std::pair<std::uint64_t, std::uint32_t>;  ///< digest, position

  std::vector<Entry> sorted_;
  std::vector<bool> matched_;
};

}  // namespace starling::storage
