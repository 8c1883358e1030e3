#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "base/compression.hpp"
#include "port/outbox.hpp"
#include "port/peers.hpp"
#include "storage/boot_record.hpp"

namespace starling::atomic {

class Sweeper;

template <class T>
concept Message = port::OneOf<T, wire::AtomicForward, wire::AtomicOutcome, wire::AtomicPrepare, wire::AtomicPromise,
                              wire::AtomicAccept, wire::AtomicAccepted, wire::AtomicSync, wire::AtomicSyncReply,
                              wire::AtomicChanged, wire::AtomicReceipts, wire::AtomicConfirm, wire::AtomicConfirmed>;

/// Serves atomic keys by per-key Paxos (docs/internals/atomic.md): hands each event of the node to the role that it
/// concerns.
class Service {
 public:
  /// `recovering`: the partitions that may lack rows; kept by reference.
  Service(const storage::BootRecord& boot, const std::set<PartitionId>& recovering, Instant now);
  ~Service();

  /// The request's timeout must be set.
  void on_client(port::ClientToken client, port::AtomicRequest&& request, const port::View& view, port::Outbox& out);
  void on_message(NodeId from, wire::Message message, const port::View& view, port::Outbox& out);
  void on_storage(std::uint64_t number, Result<storage::Answer>&& answer, const port::View& view, port::Outbox& out);
  void on_timer(std::uint64_t number, const port::View& view, port::Outbox& out);
  /// Reports that the node has confirmed its actors. It does not vote before.
  void on_ready(const port::View& view, port::Outbox& out);
  void on_ring(const port::View& view, port::Outbox& out);
  void on_connected(NodeId peer, const port::View& view, port::Outbox& out);
  void on_peer_lost(NodeId peer, const port::View& view, port::Outbox& out);
  /// Reports that damaged rows are being dropped.
  void on_rows_lost();
  /// Ends all watches. No client request may follow.
  void on_stop(const port::View& view, port::Outbox& out);
  /// For the next seconds, refuses new writes to the buckets that these homes stop. Returns whether all earlier ones
  /// have been answered, so that the stop leaves none in doubt.
  bool drain(ring::Homes stopped, const port::View& view);
  /// Does the background work. To be called about once a second.
  void poll(const port::View& view, port::Outbox& out);

  /// Deletes the key's row if the key is deleted or expired, and its retry window has ended. Does nothing unless every
  /// replica can take part or is excluded.
  void sweep(const ring::Key& key, const port::View& view, port::Outbox& out);
  /// Rewrites the key without its failed proposals, old receipts and expired waiters. It counts as a sweep.
  void erase_remnants(const ring::Key& key, const port::View& view, port::Outbox& out);
  /// See RetiredReceipts::oldest_data().
  std::optional<Instant> oldest_offloaded_data() const;
  /// Runs one step of a sweep of many keys.
  void with_sweeper(const port::View& view, port::Outbox& out, const std::function<void(Sweeper&)>& reaction);
  /// Return the number of sweeps in flight, and of rows deleted so far.
  std::size_t sweeps() const;
  std::uint64_t swept() const;

  /// Returns a bound of the versions of all keys that this replica has seen swept.
  std::uint64_t highest_round() const;
  /// Sends a pending replica that round, ahead of the rows.
  void on_pull(NodeId from, const wire::PullRequest& pull, port::Outbox& out) const;
  /// See Handover.
  bool hold(NodeId from, wire::PullReply& page, const port::View& view, port::Outbox& out);
  std::vector<std::pair<NodeId, wire::PullReply>> take_pages();

  /// See Sync.
  Result<> may_vote(PartitionId partition, const port::View& view) const;
  std::size_t heard(PartitionId partition, const ring::Ring& ring) const;
  std::size_t heard() const;
  bool take_rollback();

  /// Returns the sizes of the values that this node has proposed.
  const CompressionTotals& written() const;
  /// Returns the number of client requests that wait for an answer.
  std::size_t in_flight() const;
  bool idle() const;

 private:
  struct Roles;
  std::unique_ptr<Roles> roles_;
};

}  // namespace starling::atomic
