#pragma once

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>

#include "runtime/config/settings.hpp"

namespace starling::runtime {

/// From `outside` on, a node's loop runs, and a later state serves clients better.
enum class NodeState : std::uint8_t {
  absent,    ///< not in the layout, or it has left the cluster
  down,      ///< starting, crashed or frozen
  stopping,  ///< it has been asked to stop
  outside,   ///< no member yet, no longer, or of another cluster than the first node
  unready,   ///< a member that fails its readiness probe
  ready,
};

/// The states of a machine's nodes, in memory that they share with their launcher. A running node writes only its own
/// entry, and the launcher only those of nodes that do not run.
class Board {
 public:
  using Clock = std::chrono::steady_clock;

  struct Entry {
    std::atomic<NodeState> state{};
    std::atomic<Clock::time_point> heartbeat{};
    std::atomic<ClusterId> cluster{};
    std::atomic<std::uint64_t> index_entries{};
    std::atomic<bool> has_started{};    ///< it has served, or waits for an operator
    std::atomic<bool> lacks_storage{};  ///< its last start has failed for its own disk or files
  };
  static_assert(std::atomic<Clock::time_point>::is_always_lock_free, "a lock would not work between processes");

  /// Returns a board that later child processes share. It lasts as long as the process.
  static Board& create_shared();

  Entry& operator[](std::uint32_t number) { return entries_.at(number - 1); }

  /// Returns the node's state, which is `down` without a recent heartbeat.
  NodeState state_of(std::uint32_t number, Clock::time_point now) const;
  /// Returns whether the node should accept the connections that the kernel assigns to node `owner`. Only the nodes in
  /// the best state accept: their own connections, and those of nodes that are in a worse state or silent.
  bool should_accept(std::uint32_t number, std::uint32_t owner, Clock::time_point now) const;
  /// Publishes that the node's index uses `entries` of its `part`, and returns its capacity: those entries, and an
  /// equal share of the free entries of all `nodes`. The capacities thus add up to the parts, wherever the data is.
  std::uint64_t pool_index(std::uint32_t number, std::uint64_t entries, std::uint64_t part, std::size_t nodes);
  /// Returns the number of a node that makes the machine unready, or 0. A node outside the ring does not, or a join or
  /// a leave on all machines would take them all out of a load balancer.
  std::uint32_t find_unready(Clock::time_point now) const;

 private:
  std::array<Entry, node_count_max> entries_;
};

}  // namespace starling::runtime
