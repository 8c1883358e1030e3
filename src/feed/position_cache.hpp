#pragma once

#include <algorithm>
#include <list>
#include <optional>
#include <utility>

#include "feed/position.hpp"

namespace starling::feed {

/// Keeps the positions that this node has lately returned, so that a reader's next request needs only their token.
class PositionCache {
 public:
  void add(Bytes bucket, Position position, Instant now) {
    partitions_ += position.partitions.size();
    entries_.push_back({std::move(bucket), std::move(position), now});
    evict(now);
  }

  /// Removes and returns the position with this token, if it is there.
  std::optional<Position> take(BytesView token, BytesView bucket) {
    const auto found = std::ranges::find_last_if(entries_, [&](const Entry& entry) {
      const Mac& own = entry.position.encoded.token;
      return std::ranges::equal(token, own, {}, [](char byte) { return static_cast<std::uint8_t>(byte); }) &&
             entry.bucket == bucket;
    });
    if (found.empty()) return std::nullopt;
    Position position = std::move(found.front().position);
    partitions_ -= position.partitions.size();
    entries_.erase(found.begin());
    return position;
  }

  /// Call it about once a second.
  void evict(Instant now) {
    constexpr std::size_t entries_max = 512;
    constexpr std::size_t partitions_max = 32 * 1024;  // about 20 MB
    constexpr Duration life = 1min;
    while (!entries_.empty() &&
           (entries_.size() > entries_max || partitions_ > partitions_max || entries_.front().added_at + life < now)) {
      partitions_ -= entries_.front().position.partitions.size();
      entries_.pop_front();
    }
  }

 private:
  struct Entry {
    Bytes bucket;
    Position position;
    Instant added_at;
  };

  std::list<Entry> entries_;  ///< oldest first
  std::size_t partitions_{};  ///< of all entries
};

}  // namespace starling::feed
