#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "wire/link_report.hpp"

/// The part of the status about other sites (part of port/client.hpp).
namespace starling::port {

/// A link or a consumer, summed over the members' reports.
struct LinkStatus {
  enum class Direction : std::uint8_t { from, to, feed };
  /// The last that applies.
  enum class State : std::uint8_t { running, behind, catching_up, absent, down, suspended, refused, paused };

  std::string name;
  Direction direction{};
  ClusterId cluster{};
  std::vector<std::string> addresses{};
  std::string user{};
  State state{};
  bool suspended{};
  std::optional<std::uint64_t> lag_ms{};  ///< unset if no member has reported it
  std::uint64_t lag_bytes{};
  std::uint32_t partitions_behind{};  ///< that are catching up or resyncing
  std::uint32_t partitions_unreported{};
  std::string problem{};
  Bytes key{};  ///< that the problem is about. The gateway names it to those who may read it
  std::set<Bytes> differing_buckets{};
  std::string silent_nodes{};  ///< the members that the source does not answer, while it answers others
  std::int64_t skew_ms{};      ///< these two as in wire::LinkReport
  bool has_discarded{};
  std::string objection{};  ///< of its ring::DeferredResume
  wire::LinkReport own{};   ///< this node's share, for its metrics
  // These three are only for a consumer of the feed.
  std::set<Bytes> buckets{};
  std::uint32_t partitions_unread{};
  std::optional<std::uint64_t> last_read_ms{};  ///< the longest time since a partition was read, among those that were

  bool is_consumer() const { return direction != Direction::from; }
  /// Returns its name in messages.
  std::string title() const {
    if (direction == Direction::feed) return "the feed's consumer '" + name + "'";
    return (is_consumer() ? "the link to '" : "the link from '") + name + "'";
  }
};

struct HomeStatus {
  std::optional<Bytes> bucket;  ///< unset: all buckets without an entry
  std::string site;             ///< its name, or ring::own_site_name
  bool moving{};
};

}  // namespace starling::port
