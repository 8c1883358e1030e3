#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "starling/types.hpp"

namespace starling::client {

/// What a client believes about who owns what: the last ring it was told, ready to be asked by
/// token. It is only a hint: any node takes any request, a wrong one costs one hop.
class ClusterView {
 public:
  /// Takes the client's zone, or an empty name.
  explicit ClusterView(std::string zone = {}) : zone_(std::move(zone)) {}

  bool known() const { return ring_.epoch > 0 && !ring_.assignment.empty(); }
  std::uint64_t epoch() const { return ring_.epoch; }
  /// An older ring than the one known is passed over. Replicas with a slow disk go to the end of their lists. Returns
  /// whether any list has changed.
  bool learn(api::RingInfo ring);

  std::span<const api::Member> members() const { return ring_.members; }
  /// The replicas of the key that lives there, the preferred coordinator first, as indices into
  /// members(). Empty while no ring is known.
  std::span<const std::uint32_t> replicas_of(Token token) const;
  /// Returns the same replicas with the near ones first.
  std::span<const std::uint32_t> near_replicas_of(Token token) const;

  bool has_zone() const { return !zone_.empty(); }
  /// Returns whether the member is in the client's zone and has no slow disk.
  bool is_near(std::uint32_t member) const;
  /// Returns a warning if no member is in the client's zone, and else an empty string.
  std::string zone_warning() const;

 private:
  std::string zone_;
  api::RingInfo ring_;
  std::vector<std::vector<std::uint32_t>> near_first_;  ///< the ring's assignment, reordered; empty without a zone
};

/// Where a key of a bucket (empty: the default one) lives. Whether the two are within bounds is for
/// the nodes to say.
Token token_of(std::string_view bucket, std::string_view key);
/// The same for the atomic key of that name.
Token atomic_token_of(std::string_view bucket, std::string_view key);
/// Returns a token in the partition that holds the collection.
Token collection_token_of(std::string_view bucket, std::string_view collection);

/// token · Q / 2⁶⁴
std::size_t partition_of(Token token, std::size_t partitions);
/// One that lies in that partition.
Token token_within(std::size_t partition, std::size_t partitions);

}  // namespace starling::client
