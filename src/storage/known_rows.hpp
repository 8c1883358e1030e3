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
  /// `digests` must outlive this object.
  explicit KnownRows(std::span<const std::uint64_t> digests) : digests_(digests), matched_(digests.size()) {}

  bool empty() const { return digests_.empty(); }

  /// Returns whether the row is known, and records the match.
  bool confirm(const RowShare& share) {
    const std::uint64_t digest = scan_digest(share);
    if (digest == 0) return false;
    // Replicas that agree meet their rows in the order of the digests.
    const std::size_t position = next_ < digests_.size() && digests_[next_] == digest ? next_ : search(digest);
    if (position == digests_.size()) return false;
    matched_[position] = 1;
    next_ = position + 1;
    return true;
  }

  /// Returns ScanAnswer::confirmed.
  std::vector<std::uint32_t> confirmed() const {
    std::vector<std::uint32_t> positions;
    positions.reserve(matched_.size());
    for (std::uint32_t position = 0; position < matched_.size(); ++position)
      if (matched_[position] != 0) positions.push_back(position);
    return positions;
  }

 private:
  using Entry = std::pair<std::uint64_t, std::size_t>;  ///< digest, position

  /// Returns the digest's position, or the number of digests.
  std::size_t search(std::uint64_t digest) {
    if (sorted_.empty()) {
      sorted_.reserve(digests_.size());
      for (const std::uint64_t known : digests_) sorted_.emplace_back(known, sorted_.size());
      std::ranges::sort(sorted_);
    }
    const auto found = std::ranges::lower_bound(sorted_, digest, {}, &Entry::first);
    return found != sorted_.end() && found->first == digest ? found->second : digests_.size();
  }

  std::span<const std::uint64_t> digests_;
  std::vector<std::uint8_t> matched_;
  std::size_t next_{};
  std::vector<Entry> sorted_;  ///< built by the first search
};

}  // namespace starling::storage
