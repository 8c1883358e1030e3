#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/compression.hpp"
#include "base/error.hpp"
#include "base/hash.hpp"
#include "base/ids.hpp"
#include "base/random.hpp"
#include "base/time.hpp"
#include "coordinator/config.hpp"
#include "port/client.hpp"
#include "port/event.hpp"
#include "port/outbox.hpp"
#include "wire/messages.hpp"

namespace starling::coordinator {

/// Carries clients' requests to the replicas and brings back one answer for each: done, refused
/// (nothing happened) or, for a write, in doubt. Dynamo §4.5.
///
/// Every request has a deadline and is answered by it at the latest, exactly once. What is under
/// way is bounded; beyond that the answer is `overloaded` at once. The node calls it only once it
/// has a ring, and passes on every answer of storage and every timer whose ticket names this room;
/// late ones, and replies to what is no longer under way, are ignored.
class Coordinator {
 public:
  Coordinator(Config config, NodeId self, Secret secret, Random random);
  ~Coordinator();
  Coordinator(Coordinator&&) noexcept;
  Coordinator& operator=(Coordinator&&) noexcept;

  void on_client(port::ClientToken client, port::GetRequest&& request, const View& view, port::Outbox& out);
  void on_client(port::ClientToken client, port::PutRequest&& request, WallTime wall, const View& view,
                 port::Outbox& out);
  void on_client(port::ClientToken client, port::TouchRequest request, const View& view, port::Outbox& out);
  void on_client(port::ClientToken client, port::ScanRequest request, const View& view, port::Outbox& out);
  void on_client(port::ClientToken client, port::QueryRequest request, const View& view, port::Outbox& out);
  void on_client(port::ClientToken client, port::ItemWatchRequest request, const View& view, port::Outbox& out);
  void on_client(port::ClientToken client, port::StatesRequest request, const View& view, port::Outbox& out);
  void on_client(port::ClientToken client, port::BucketsRequest request, const View& view, port::Outbox& out);
  void on_client(port::ClientToken client, port::BackupScanRequest request, const View& view, port::Outbox& out);
  void on_client(port::ClientToken client, port::BackupGetRequest request, const View& view, port::Outbox& out);
  void on_client(port::ClientToken client, port::RestoreRequest request, const View& view, port::Outbox& out);
  void on_client(port::ClientToken client, port::RewindRequest request, WallTime wall, const View& view,
                 port::Outbox& out);

  /// Returns the latest deadline up to which a key's values may be removed. It is asked before the read, without the
  /// row, and after it for each value.
  using ExpiryBound = std::uint64_t (*)(const View&, const ring::Key&, const causal::Object* row,
                                        const causal::Sibling* value);
  /// Replaces the key's expired values with a tombstone. A failure is left to the next sweep.
  void remove_expired(ring::Key key, ExpiryBound bound, const View& view, port::Outbox& out);
  /// Does the same with the values that have lost to an overwrite.
  void remove_overwritten(ring::Key key, const View& view, port::Outbox& out);
  const Removals& removals() const;

  /// A client's write from a node that is no replica of its key. One under another version
  /// of its partition than ours is refused with `stale_ring`; fetching a newer ring is the node's affair.
  void on_forward(NodeId from, wire::ForwardWrite request, const View& view, port::Outbox& out);

  void on_message(NodeId from, wire::ReadReply&& reply, const View& view, port::Outbox& out);
  void on_message(NodeId from, wire::MergeReply&& reply, const View& view, port::Outbox& out);
  void on_message(NodeId from, wire::ScanReply reply, const View& view, port::Outbox& out);
  void on_message(NodeId from, wire::BucketSizesReply reply, const View& view, port::Outbox& out);
  void on_message(NodeId from, wire::AtomicOutcome reply, const View& view, port::Outbox& out);
  void on_message(NodeId from, wire::ForwardReply reply, const View& view, port::Outbox& out);

  void on_storage(std::uint64_t number, Result<storage::Answer>&& answer, const View& view, port::Outbox& out);
  void on_timer(std::uint64_t number, const View& view, port::Outbox& out);
  /// The node goes by a newer ring: what is under way goes on under that.
  void on_ring(const View& view, port::Outbox& out);
  /// Its connection broke, or membership gave it up: whatever waits for it moves on at once.
  void on_peer_lost(NodeId peer, const View& view, port::Outbox& out);
  /// A replica, perhaps this node, has written an item of the collection.
  void on_items_changed(wire::ItemsChanged signal, Instant now, port::Outbox& out);
  void on_item_written(BytesView item, Instant now, port::Outbox& out);
  /// Sets what to call once a watch has found no change, and costs nothing until the next one.
  using OnIdleWatch = std::function<void(port::ClientToken, Instant)>;
  void on_idle_watch(OnIdleWatch callback);
  /// Ends the watches, so that their clients move to other nodes.
  void on_stop(port::Outbox& out);

  /// Nodes that are owed something for which no hint had room, since this was asked last.
  std::vector<NodeId> take_unhinted();
  /// Returns the last write that `replica` has acknowledged to this node, unless its partition has moved since.
  std::optional<wire::ActorCheck::Claim> last_acknowledged(NodeId replica, const ring::Ring& ring) const;
  /// The operator has changed what requests mean that begin from here on and do not say it themselves.
  void take_over(port::QuorumLevel read, port::QuorumLevel write, Duration timeout);
  /// From now on this node may issue dots (Config::may_issue).
  void confirm_actors();
  void set_disk_full(bool full);

  /// Requests that a client or a peer waits for.
  std::size_t in_flight() const;
  /// Returns the sizes of the values that clients have sent to this node.
  const CompressionTotals& written() const;
  /// Nothing is under way at all, nor does any write listen for its last replicas.
  bool idle() const;

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace starling::coordinator
