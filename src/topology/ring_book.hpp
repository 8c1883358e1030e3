#pragma once

#include <optional>
#include <set>

#include "port/event.hpp"
#include "port/outbox.hpp"
#include "ring/ring.hpp"
#include "topology/ring_chain.hpp"

namespace starling::topology {

/// The ring this node goes by. Gossip and refused requests tell of higher epochs; the book then
/// fetches the ring from a node that knows it, saves it, and only then goes by it: an adopted epoch never falls.
/// A ring whose lineage began apart from ours is never gone by, however high its epoch; both sides say so.
/// The same holds for a ring in *conflict* with ours: the two, or their ancestors, differ in one epoch.
class RingBook {
 public:
  /// The ticket under which the ring is saved; Founding numbers its own from 1.
  static constexpr port::Ticket save_ticket{port::Room::topology, 0};
  /// Nobody waits for this one: a chain that was not saved is fetched again.
  static constexpr port::Ticket chain_ticket{port::Room::topology, UINT64_MAX};

  /// The first ring: as loaded at start, or as founded. `saved_chain`: the record storage::ring_chain_record.
  void open(ring::Ring ring, BytesView saved_chain = {});
  std::uint64_t hash() const { return hash_; }
  const ring::Ring* ring() const { return ring_ ? &*ring_ : nullptr; }
  Epoch epoch() const { return ring_ ? ring_->epoch() : Epoch{}; }

  /// `node` goes by `epoch`. Asks for its ring where that is higher than ours, at most twice per `retry`.
  void on_epoch_seen(NodeId node, Epoch epoch, Instant now, port::Outbox& out);
  /// The same for an epoch that is only guessed.
  void fetch(NodeId node, Epoch epoch, Instant now, port::Outbox& out);
  /// Returns the highest epoch that another node was seen to have.
  Epoch highest_seen() const { return highest_seen_; }
  void on_message(NodeId from, const wire::RingFetch& fetch, port::Outbox& out) const;
  /// The ring, if it is a whole one of our cluster with a higher epoch, and none is being saved: what is
  /// missed then is heard of again.
  /// A ring that is too far ahead to be compared with ours is fetched again with its chain, if the sender has one.
  std::optional<ring::Ring> examine(NodeId from, const wire::RingIs& message, port::Outbox& out);
  bool is_news(const ring::Ring& ring) const;
  /// Saves it, to go by it then.
  void take(ring::Ring ring, port::Outbox& out);
  /// The ring that we went by until now, when it has just become a newer one.
  std::optional<ring::Ring> on_stored(const Result<storage::Answer>& answer, port::Outbox& out);
  /// Those who go by such a ring.
  const std::set<NodeId>& estranged() const { return estranged_; }
  /// Notes whether the ring that a node has or had in this epoch is ours, if that can be told.
  void compare(NodeId node, Epoch epoch, std::uint64_t hash, port::Outbox& out);
  /// Returns the nodes whose rings conflict with ours. A new lineage ends that.
  const std::set<NodeId>& conflicts() const { return conflicts_; }

 private:
  static constexpr Duration retry = 500ms;

  void be_estranged(NodeId from, port::Outbox& out);
  /// Compares a ring of our lineage with ours. Returns whether it may be adopted.
  bool check_chain(NodeId from, const ring::Ring& ring, const wire::RingIs& message, port::Outbox& out);
  void save_chain(port::Outbox& out) const;

  std::optional<ring::Ring> ring_;
  std::optional<ring::Ring> saving_;
  Instant asked_at_;
  NodeId asked_;
  Epoch asked_for_;
  Epoch highest_seen_;
  std::set<NodeId> estranged_;
  std::set<NodeId> conflicts_;
  std::uint64_t hash_{};
  RingChain chain_;
  RingChain fetched_;       ///< the last that a peer has sent; it bridges the gap to a ring far ahead
  bool asked_for_chain_{};  ///< to complete ours
};

}  // namespace starling::topology
