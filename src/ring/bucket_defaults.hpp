#pragma once

#include <cstdint>
#include <optional>

#include "base/bytes.hpp"
#include "base/quorum_level.hpp"

namespace starling::ring {

/// The longest time to live: 100 years.
inline constexpr std::uint64_t ttl_ms_max = std::uint64_t{36'525} * 24 * 60 * 60 * 1000;

/// Returns whether a level asks for more than a majority, with some number of replicas.
constexpr bool may_exceed_majority(QuorumLevel level) {
  return level.kind == QuorumLevel::Kind::all || level.number > 2;
}

/// The options of requests to a bucket that name none.
struct BucketDefaults {
  bool replace{};          ///< the last write wins; otherwise concurrent writes become siblings
  std::uint64_t ttl_ms{};  ///< 0: values never expire
  QuorumLevel r{};
  QuorumLevel w{};
  bool compress = true;
  bool atomic_items{};  ///< each item of its collections is a register
  /// Unless 0, the id of a change of that setting (gateway/tasks/item_kind.hpp). Items cannot be written until it ends.
  std::uint64_t kind_change{};
  friend bool operator==(const BucketDefaults&, const BucketDefaults&) = default;
};

/// Sets some defaults of a bucket, and leaves the others.
struct BucketChange {
  Bytes bucket{};
  std::optional<bool> replace{};
  std::optional<std::uint64_t> ttl_ms{};
  std::optional<QuorumLevel> r{};
  std::optional<QuorumLevel> w{};
  std::optional<bool> compress{};
  std::optional<bool> atomic_items{};
  /// Alone, it begins the change with this id. `atomic_items` ends any change, but alters the kind only for this one.
  std::uint64_t kind_change{};
};

}  // namespace starling::ring
