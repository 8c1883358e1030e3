#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <span>

#include "base/ids.hpp"
#include "coordinator/config.hpp"
#include "coordinator/step.hpp"
#include "ring/ring.hpp"

namespace starling::coordinator {

/// A request's own copy of those whom it asks, in the order in which it asks: we ourselves first
/// where we are one of them. A copy, because the ring may change while the request is under way;
/// inline, because there is one in every request.
class ReplicaSet {
 public:
  /// Of one preference list.
  ReplicaSet(std::span<const NodeId> list, NodeId self);
  /// Whom reads ask. A replica that reads here at present comes second: the requests to it then share packets with the
  /// answers to it. Those that have missed writes, as far as we know, come after the others, and slow disks last.
  /// Among equally healthy replicas, those in this node's zone come first, and those that answer much sooner.
  /// For a listing of `registers`, the peer that is likely to have proposed them comes late: only the copies of the
  /// other voters prove a proposal chosen (disputes.hpp).
  static ReplicaSet of_reads(const Step& step, PartitionId partition, bool registers = false);
  /// Everybody who takes writes: of a partition that moves, those of both lists.
  static ReplicaSet of_writes(const ring::Ring& ring, PartitionId partition, NodeId self);

  /// Asks those nodes after the others, which keep their order.
  void put_last(auto&& is_one) {
    auto others_end = nodes_.begin();
    for (auto node = nodes_.begin(); node != nodes_.begin() + size_; ++node)
      if (!is_one(*node)) std::rotate(others_end++, node, std::next(node));
  }

  std::uint32_t size() const { return size_; }
  std::span<const NodeId> nodes() const { return std::span(nodes_).first(size_); }
  NodeId operator[](std::uint32_t place) const { return nodes_[place]; }
  std::optional<std::uint32_t> place_of(NodeId node) const;
  bool contains(NodeId node) const { return place_of(node).has_value(); }
  /// The places of those of a list that are in this set, a bit for each.
  std::uint32_t places_of(std::span<const NodeId> list) const;
  /// Returns Config::hedge_ceiling, or more if no peer can answer that soon: every read would then be hedged.
  Duration hedge_ceiling(const Step& step) const;

 private:
  /// Moves each peer ahead of those whose latency is much higher.
  void put_fast_first(const Step& step);
  void add(std::span<const NodeId> list);
  /// If the node is in the set, and behind that place. The others keep their order.
  void move_up(NodeId node, std::uint32_t place);

  /// One more than a list can have: the two of a partition that moves differ in one place.
  std::array<NodeId, ring::replicas_max + 1> nodes_;
  std::uint32_t size_{};
};

}  // namespace starling::coordinator
