#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "feed/position.hpp"
#include "port/peers.hpp"
#include "wire/changes.hpp"

namespace starling::feed {

/// What the replicas have told this node about the writes of one WriteScope. It spares readers the search in partitions
/// that have not changed, and all readers of the scope share it.
///
/// Each search tells the dots that a replica has seen, and each reply tells in which partitions it has written since. A
/// reader has all of a replica's writes if it covers those dots, and the replica has not written in the scope since.
/// If that holds for a majority, the reader has every done write, because a majority has that one too.
class ReplicaReports {
 public:
  /// What a request has asked.
  struct Asked {
    Instant at;
    wire::WriteCount known;
    std::vector<std::pair<PartitionId, Epoch>> searched{};  ///< with their versions
  };

  explicit ReplicaReports(std::size_t partitions) : partitions_(partitions) {}

  /// Returns whether the node has answered a search, and no request to it has failed since.
  bool has_heard(NodeId node) const { return nodes_.contains(node); }
  /// These return what the next request to the node has to name.
  wire::WriteCount known(NodeId node) const {
    return nodes_.contains(node) ? nodes_.at(node).known : wire::WriteCount();
  }
  std::uint64_t write_stamp(NodeId node) const { return nodes_.contains(node) ? nodes_.at(node).write_stamp : 0; }

  void add(NodeId node, const Asked& asked, const wire::FindNamesReply& reply);
  void forget(NodeId node);
  /// Notes that any partition may have changed without a report.
  void suspect_all();

  /// Returns whether a search would neither find anything nor alter the position. Only the replicas count that have
  /// answered a request from `heard_since` or later.
  bool is_unchanged(PartitionId partition, const WatchPosition& position, const port::View& view,
                    Instant heard_since = {}) const;

  /// Grows with each report of a change, and is never 0.
  std::uint64_t serial() const { return serial_; }
  bool has_changed(PartitionId partition, std::uint64_t after_serial) const {
    return partitions_[partition.value].serial > after_serial;
  }

 private:
  struct Node {
    wire::WriteCount known{};
    std::uint64_t write_stamp{};
    Epoch epoch{};
    Instant asked_at{};  ///< of the latest request that it has answered
  };
  struct Replica {
    NodeId id;
    const Node* node{};
    std::uint64_t changed{};  ///< the count of its last write in the scope
    Instant valid_until{};    ///< of the following; unset if it has written since
    Epoch version{};
    causal::Seen first{};   ///< its earliest answer since that write, which most readers cover
    causal::Seen latest{};  ///< shows whether it has lost a write
  };
  struct Partition {
    std::uint64_t serial = 1;
    std::vector<Replica> replicas{};
  };

  Replica& replica_of(PartitionId partition, NodeId node);

  std::map<NodeId, Node> nodes_;
  std::vector<Partition> partitions_;
  std::uint64_t serial_ = 1;
};

}  // namespace starling::feed
