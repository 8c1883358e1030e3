#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "storage/changes/written.hpp"
#include "wire/changes.hpp"

namespace starling::feed {

/// The writes that concern a reader. It may include more than the reader's filter.
struct WriteScope {
  static WriteScope of(const wire::ChangeFilter& filter);
  bool includes(storage::Written::Kind kind, std::uint64_t of_bucket) const;

  bool registers_only{};
  std::optional<std::uint64_t> bucket{};  ///< hash64() of its name; unset: all

  friend auto operator<=>(const WriteScope&, const WriteScope&) = default;
};

/// Counts a replica's durable writes, and tells in which partitions those of a scope have been.
///
/// A reader's position must also pass the writes that do not concern it. Otherwise it would fall out of the cache of
/// changes, and hold back their tombstones. So publish() shows them to all scopes from time to time.
class RecentWrites {
 public:
  std::uint64_t count() const { return count_; }
  /// Returns the number of writes since the last publish().
  std::uint64_t unpublished() const { return count_ - published_; }

  void add(const storage::Written& written);
  void publish();
  /// Returns the partitions that have changed for the scope after count() was `known`, in order.
  std::vector<wire::ChangedPartitions::Partition> after(std::uint64_t known, const WriteScope& scope) const;

 private:
  using LastWrites = std::map<PartitionId, std::uint64_t>;

  std::uint64_t count_{};
  std::uint64_t published_{};
  LastWrites for_all_;
  std::map<std::pair<storage::Written::Kind, std::uint64_t>, LastWrites> unpublished_;  ///< by kind and bucket
};

}  // namespace starling::feed
