#pragma once

#include <array>
#include <deque>
#include <functional>
#include <optional>
#include <set>

#include "atomic/service.hpp"
#include "storage/memory/memory_engine.hpp"
#include "storage/shard.hpp"

namespace starling::atomic::test {

using Kind = wire::AtomicOperation::Kind;
using Outcome = Result<wire::AtomicResult>;

inline constexpr NodeId a{1}, b{2}, c{3}, d{4};

inline wire::AtomicOperation put(Bytes value) { return {.kind = Kind::put, .value = std::move(value)}; }
inline wire::AtomicOperation create(Bytes value) {
  return {.kind = Kind::put, .value = std::move(value), .if_version = 0};
}
inline wire::AtomicOperation increment(std::uint64_t id = 0) {
  return {.kind = Kind::add, .addend = 1, .request_id = id};
}
inline wire::AtomicOperation retry_of(wire::AtomicOperation operation, Duration age) {
  operation.retry_age_ms = age / 1ms;
  return operation;
}
inline wire::AtomicOperation removal() { return {.kind = Kind::remove}; }

/// Four services on real shards, with one partition on a, b and c. The test decides which messages arrive.
class PaxosWorld {
 public:
  struct Host : port::Peers {
    bool reachable(NodeId node) const override { return reaches.contains(node); }
    std::set<NodeId> reaches;
    std::set<PartitionId> recovering;
    bool disk_stalled{};  ///< reads still pass
    bool records_fail{};  ///< those of receipts, as on a full disk
    storage::MemoryEngine disk;
    std::optional<storage::Shard> shard;
    std::optional<Service> service;
  };
  using Filter = std::function<bool(NodeId from, const wire::Message&)>;

  PaxosWorld();

  Host& host(NodeId node) { return hosts_[node.value - 1]; }
  void restart(NodeId node, const std::set<NodeId>& reaches = {a, b, c, d});
  void disconnect(NodeId node, NodeId peer);
  /// Gives all nodes the next ring. With `next`, the partition is moving.
  void set_replicas(const ring::PreferenceList& present, const ring::PreferenceList& next = {}, bool upgraded = true);
  /// Gives all nodes a ring with a second partition, which moves while the key's stays on a, b and c.
  void move_other_partition(const ring::PreferenceList& present, const ring::PreferenceList& next);

  /// Sends a client's request. The outcome is `connection_lost` until it is answered.
  const Outcome& ask(NodeId node, wire::AtomicOperation operation = {});
  /// Makes `node` the proposer, reaching only `peer`.
  const Outcome& propose(NodeId node, NodeId peer, wire::AtomicOperation operation = {});
  /// Leaves a failed proposal that `peer` has promised and only `node` holds.
  void strand(NodeId node, NodeId peer, wire::AtomicOperation operation);
  void sweep(NodeId node, const std::set<NodeId>& reaches);
  /// Copies the key's row, as anti-entropy and hand-over do.
  void pull(NodeId from, NodeId to);
  causal::Object row(NodeId node);

  /// Delays the messages of one kind from these senders, until release().
  template <class Message>
  void delay(auto... senders) {
    delayed_ = [senders...](NodeId from, const wire::Message& message) {
      return ((from == senders) || ...) && std::holds_alternative<Message>(message);
    };
  }
  void release();
  void run_for(Duration time);
  /// Advances both clocks at once, and polls each node.
  void skip(Duration span);
  /// Tells the node of the present ring.
  void announce_ring(NodeId node);

  ring::Key key = *ring::Key::make_atomic("bucket", "key");
  ClusterTime time{.earliest = {}, .latest = WallTime{}};  ///< stands still, so versions owe nothing to it
  std::size_t messages{};
  std::size_t writes{};

 private:
  void set_ring(ring::Assignment present, ring::Assignment next, bool upgraded);
  void act(NodeId node, const std::function<void(Service&, const port::View&, port::Outbox&)>& action);
  void carry_out(NodeId node, port::Effect& effect);
  bool is_delayed(NodeId node, const port::Effect& effect);
  void settle();
  Result<storage::Answer> execute(NodeId node, storage::Command command);

  Random random_{1};
  Instant now_;
  std::optional<ring::Ring> ring_;
  std::array<Host, 4> hosts_;
  std::deque<std::pair<NodeId, port::Effect>> effects_;
  std::deque<Outcome> outcomes_;
  Filter delayed_;
};

}  // namespace starling::atomic::test
