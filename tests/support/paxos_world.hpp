#pragma once

#include <array>
#include <deque>
#include <functional>
#include <optional>
#include <set>

#include "atomic/service.hpp"
#include "expiry/batch.hpp"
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
inline wire::AtomicOperation in_session(std::uint64_t session, std::uint64_t sequence) {
  return {
      .kind = Kind::add, .addend = 1, .request_id = session << 32 | sequence, .session = session, .sequence = sequence};
}
inline wire::AtomicOperation acquire(Bytes owner, std::uint64_t queue_ms = 10'000) {
  return {.kind = Kind::put, .value = std::move(owner), .if_version = 0, .ttl_ms = 30'000, .queue_ms = queue_ms};
}
inline wire::AtomicOperation release_of(Bytes owner) {
  return {.kind = Kind::remove, .value = std::move(owner), .if_value = true};
}
inline wire::AtomicOperation removal() { return {.kind = Kind::remove}; }
/// Returns a Redis command that only reads.
wire::AtomicOperation query(const std::vector<BytesView>& words);

/// Four services on real shards, with one partition on a, b and c. The test decides which messages arrive.
class PaxosWorld {
 public:
  struct Host : port::Peers {
    bool reachable(NodeId node) const override { return reaches.contains(node); }
    wire::Version speaks(NodeId) const override { return peers_speak; }
    wire::Version peers_speak{wire::newest_version};
    std::optional<ring::Ring> old_ring;  ///< see keep_ring()
    std::set<NodeId> reaches;
    std::set<PartitionId> recovering;
    bool disk_stalled{};  ///< reads still pass
    bool reads_stalled{};
    bool admitted{true};
    storage::MemoryEngine disk;
    std::optional<storage::Shard> shard;
    std::optional<Service> service;
    std::optional<expiry::Batch> batch;
  };
  using Filter = std::function<bool(NodeId from, const wire::Message&)>;

  PaxosWorld();

  Host& host(NodeId node) { return hosts_[node.value - 1]; }
  void restart(NodeId node, const std::set<NodeId>& reaches = {a, b, c, d});
  void disconnect(NodeId node, NodeId peer);
  /// Gives all nodes the next ring. With `next`, the partition is moving.
  void set_replicas(const ring::PreferenceList& present, const ring::PreferenceList& next = {});
  /// Gives all nodes the next ring, with the upgrade to 0.5.0 finished or not.
  void set_upgraded(bool finished);
  /// Gives all nodes the next ring, which admits a new incarnation of this one.
  void admit(NodeId node);
  /// Has the node miss all later rings.
  void keep_ring(NodeId node) { host(node).old_ring = ring_; }

  /// Sends a client's request. The outcome is `connection_lost` until it is answered.
  const Outcome& ask(NodeId node, wire::AtomicOperation operation = {}, std::optional<std::uint64_t> watched = {});
  /// Repeats a query, as the second pass of a Redis pipeline does.
  const Outcome& ask_again(NodeId node, wire::AtomicOperation operation, const wire::AtomicResult& earlier);
  const Outcome& watch(NodeId node, std::uint64_t version) { return ask(node, {}, version); }
  /// Makes `node` the proposer, reaching only `peer`.
  const Outcome& propose(NodeId node, NodeId peer, wire::AtomicOperation operation = {});
  /// Leaves a failed proposal that `peer` has promised and only `node` holds.
  void strand(NodeId node, NodeId peer, wire::AtomicOperation operation);
  void sweep(NodeId node, const std::set<NodeId>& reaches, Duration after = 61s);
  /// The same in a batch. A key that it rejects stays.
  void sweep_batch(NodeId node, const std::set<NodeId>& reaches, Duration after = 61s);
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
  /// Advances both clocks, and polls each node that is not frozen meanwhile.
  void skip(Duration span, NodeId frozen = {});
  void set_time(std::uint64_t unix_ms) { time = {WallTime{unix_ms}, WallTime{unix_ms}}; }
  std::uint64_t now_ms() const { return time.earliest.unix_ms; }
  void act(NodeId node, const std::function<void(Service&, const port::View&, port::Outbox&)>& action);
  Result<storage::Answer> execute(NodeId node, storage::Command command);
  /// Tells the node of the present ring.
  void announce_ring(NodeId node);

  ring::Key key = *ring::Key::make_atomic("bucket", "key");
  ClusterTime time{.earliest = {}, .latest = WallTime{}};  ///< advances only in skip()
  ring::Policy policy{.upgrade = ring::Upgrade::to_0_5, .buckets = {{"sessions", {.ttl_ms = 700}}}};
  bool loses_batch_merges{};
  std::size_t messages{};
  std::size_t prepares{};  ///< among these
  std::size_t reads{};     ///< of rows
  std::size_t writes{};    ///< of rows

 private:
  const ring::Ring& ring_of(NodeId node) { return host(node).old_ring ? *host(node).old_ring : *ring_; }
  const Outcome& submit(NodeId node, port::AtomicRequest request);
  void act_on_batch(NodeId node, const std::function<void(expiry::Batch&, port::Step&)>& action);
  /// Returns false unless the effect belongs to a batch.
  bool carry_out_for_batch(NodeId node, port::Effect& effect);
  void carry_out(NodeId node, port::Effect& effect);
  bool is_delayed(NodeId node, const port::Effect& effect);
  void settle();

  Random random_{1};
  port::Tickets tickets_{port::Room::node};
  std::uint64_t last_request_{};
  Instant now_;
  std::optional<ring::Ring> ring_;
  std::array<Host, 4> hosts_;
  std::deque<std::pair<NodeId, port::Effect>> effects_;
  std::deque<Outcome> outcomes_;
  Filter delayed_;
};

}  // namespace starling::atomic::test
