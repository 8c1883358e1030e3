#pragma once

#include <cstdint>
#include <map>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "causal/version_vector.hpp"

namespace starling::causal {

/// Names one vector of a partition, whose baselines follow each other. Vector 0 is the partition's clock.
struct Series {
  PartitionId partition;
  std::uint8_t vector{};  ///< below 16
  friend auto operator<=>(const Series&, const Series&) = default;
};

/// Defines a new baseline for each of some series. It is immutable, and named by the hash of its encoding.
struct BaselineUpdate {
  struct Step {
    Series series;
    std::uint64_t generation{};  ///< higher than that of every baseline which its author knew for the series
    std::uint64_t parent{};      ///< the name of a baseline, or 0
    VersionVector raised;        ///< the new baseline is the join of this and the parent
  };

  ClusterId cluster;
  std::vector<Step> steps;  ///< ascending by series
};
Bytes encode(const BaselineUpdate& update);

/// The updates that a node or a backup has, and the baselines that they define. None is ever dropped, because a client
/// may keep a context for years. Each takes only the space of its own entries, until it is used.
///
/// Not thread-safe, even for const calls. The baselines that it returns may be shared.
class Baselines {
 public:
  Baselines() = default;
  Baselines(Baselines&&) = default;
  Baselines& operator=(Baselines&&) = default;

  static std::uint64_t name_of(BytesView update);
  /// Fails with `malformed` unless the bytes are an encoded update.
  static Result<> check(BytesView update);
  /// Fails likewise. Updates may come in any order, and twice.
  Result<> add(BytesView update);
  /// Returns the encoded updates by their names.
  const std::map<std::uint64_t, Bytes>& updates() const { return updates_; }
  /// Returns a hash of all their names, which is 0 if there are none.
  std::uint64_t digest() const { return digest_; }
  /// Returns the size of all updates.
  std::uint64_t bytes() const { return bytes_; }

  /// Returns null if the update of that baseline or of one of its ancestors is missing.
  BaselinePtr find(std::uint64_t name) const;

  struct Latest {
    std::uint64_t generation{};
    std::uint64_t name{};
    friend auto operator<=>(const Latest&, const Latest&) = default;
  };
  /// Returns the last baseline of the series, or zeros. Nodes with the same updates get the same.
  Latest latest(ClusterId cluster, Series series) const;

 private:
  struct Head {
    Latest latest;
    // These keep the baselines in memory that are likely to be needed again.
    BaselinePtr found_latest, found_older;
  };
  struct Step {
    Head* head{};
    std::uint64_t parent{};
    BytesView raised;  ///< points into `updates_`
    mutable std::weak_ptr<const Baseline> built{};
  };

  BaselinePtr build(std::uint64_t name) const;

  std::map<std::uint64_t, Bytes> updates_;
  std::uint64_t digest_{};
  std::uint64_t bytes_{};
  std::map<std::pair<ClusterId, Series>, Head> heads_;
  std::unordered_map<std::uint64_t, Step> steps_;  ///< by the name of their baseline
};

}  // namespace starling::causal
