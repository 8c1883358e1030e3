#pragma once

#include <cstdint>

#include "starling/types.hpp"

namespace starling::backup {

/// Decides how many replicas a job reads, from the default levels of the nodes and buckets.
class Quorums {
 public:
  /// `down`: the number of members that are not alive.
  explicit Quorums(std::uint32_t replicas = 1, std::uint32_t down = 0);

  void add_node(const api::Level& r, const api::Level& w);
  void add_bucket(const api::Level& r, const api::Level& w);

  /// Returns the replicas that a read needs to find every write acknowledged at a default level. That is at least a
  /// majority, and at least every default for reads.
  std::uint32_t complete() const { return complete_; }
  /// Returns the replicas that a read before a write asks: as complete(), without those above a majority that are down.
  std::uint32_t before_write() const;
  /// Returns the replicas that such a read falls back to, so that it needs no more than a write at level `w`.
  std::uint32_t fallback(const api::Level& w) const;

  std::uint32_t majority() const { return replicas_ / 2 + 1; }
  /// Returns the replicas of a level; a majority for Level().
  std::uint32_t count(const api::Level& level) const;
  /// Prefers named levels, which keep their meaning if the number of replicas changes.
  api::Level level(std::uint32_t count) const;

 private:
  std::uint32_t replicas_;
  std::uint32_t down_;
  std::uint32_t complete_ = majority();
  std::uint32_t default_w_ = majority();  ///< the lowest of the nodes, and at most a majority
};

}  // namespace starling::backup
