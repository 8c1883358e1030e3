#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.hpp"

namespace starling::wire {

/// With more skew, the status warns, and the site that is ahead takes a home only by force: leases would end early.
inline constexpr std::int64_t site_skew_ms_max = 1000;

/// The progress of one link or consumer in the partitions that one node reports on: those of which it is the first
/// reachable, complete replica. Over all nodes, take the highest lag and add up the other numbers.
struct LinkReport {
  std::string name;
  bool consumer{};  ///< it reads from this cluster; otherwise this cluster pulls from it
  std::uint32_t partitions{};
  /// All writes that are older than this have crossed. It is a second or two even if nothing is written.
  std::uint64_t lag_ms{};
  std::uint64_t lag_bytes{};  ///< an estimate; unknown, and so too low, while the source is unreachable
  /// Partitions that have not been in step since this node took them on. Their lag counts from then.
  std::uint32_t catching_up{};

  // Only of a link.
  std::uint32_t resyncing{};               ///< partitions that are being compared in full
  std::string problem{};                   ///< why it has made no progress for some seconds; empty if it works
  bool refused{};                          ///< the problem needs an operator, and names the remedy
  std::vector<Bytes> differing_buckets{};  ///< some buckets whose defaults are not those of the source
  Bytes key{};  ///< that the problem is about, if any. It is clients' data, so the problem does not name it
  /// Since the source has last answered this node; 0 if it has lately. For a reader of the feed: the longest time since
  /// it has read one of the partitions; 0 if this node has not heard of it.
  std::uint64_t silent_ms{};
  std::int64_t skew_ms{};  ///< the clocks here are at least so far ahead of the source's, or behind if negative

  bool has_discarded{};    ///< the cluster keeps discarded writes (format/discarded_writes.hpp); one node tells
  std::uint32_t unread{};  ///< of a reader of the feed: the partitions that nobody has read lately
  friend bool operator==(const LinkReport&, const LinkReport&) = default;
};

}  // namespace starling::wire
