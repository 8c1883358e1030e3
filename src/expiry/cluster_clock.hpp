#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/cluster_time.hpp"
#include "port/outbox.hpp"
#include "port/peers.hpp"

namespace starling::expiry {

/// Derives the cluster's time from this node's clock and those of the four members heard last.
///
/// A probe's round trip bounds a member's clock (Cristian 1989). `earliest` is the time that a majority of the clocks
/// has reached, and `latest` the time that a majority has not passed. A majority has at least two clocks, so a single
/// wrong one can only widen the bounds. The only member of a cluster has to trust its own.
class ClusterClock {
 public:
  /// `boot_nonce` tells replies to this process from those to an earlier one.
  ClusterClock(NodeId self, std::uint64_t boot_nonce) : self_(self), boot_nonce_(boot_nonce) {}

  const ClusterTime& time() const { return time_; }
  bool is_current(WallTime wall) const { return wall == wall_ && !outdated_; }
  /// Recomputes the bounds, and probes at once if too few clocks are known.
  void update(WallTime wall, const port::View& view, port::Outbox& out);
  /// Probes one member, in turn, and forgets former members and unreachable ones whose clock was wrong. Call it once a
  /// second.
  void tick(const port::View& view, port::Outbox& out);
  /// Probes every reachable member that was not probed in the last second.
  void probe_all(const port::View& view, port::Outbox& out);
  void on_connected(NodeId node);
  void on_message(NodeId from, const wire::ClockReply& reply, const port::View& view);

  /// Returns a problem for each reachable member whose clock is more than a second off.
  std::vector<port::Problem> problems(const port::View& view, const std::function<std::string(NodeId)>& name_of) const;

 private:
  /// Bounds of a clock or a time span, in milliseconds.
  struct Interval {
    std::int64_t low{}, high{};
    std::int64_t width() const { return high - low; }
    /// Returns the gap between the two, negative if this one is the earlier.
    std::int64_t offset_from(Interval other) const {
      return std::clamp<std::int64_t>(0, low - other.high, high - other.low);
    }
  };
  struct Sample {
    NodeId node;
    Interval clock;
    Instant taken;
    WallTime taken_wall;
  };

  /// Measures the time since a moment by both local clocks, since either may be the wrong one.
  Interval elapsed(Instant since, WallTime since_wall, Instant now) const;
  Interval project(const Sample& sample, Instant now) const;
  /// Returns false if a local clock has jumped since the sample was taken.
  bool is_usable(const Sample& sample, Instant now) const;
  /// Returns the time on which a majority of three or more clocks agrees.
  std::optional<Interval> agreed_time(Instant now) const;
  bool can_probe(NodeId node, const port::View& view) const;
  /// Probes the next `count` reachable members, except those probed in the last second.
  void probe_next(std::size_t count, const port::View& view, port::Outbox& out);
  void probe(NodeId node, Instant now, port::Outbox& out);

  NodeId self_;
  std::uint64_t boot_nonce_;
  WallTime wall_;
  Instant updated_;
  Instant resampled_until_;  ///< after a small jump of a local clock
  bool outdated_{true};
  ClusterTime time_;
  std::vector<Sample> samples_;  ///< one per member, the most recently heard first
  std::map<NodeId, Instant> probed_;
  std::uint64_t turn_{boot_nonce_};
};

}  // namespace starling::expiry
