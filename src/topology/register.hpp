#pragma once

#include <optional>

#include "base/random.hpp"
#include "port/outbox.hpp"
#include "ring/ring.hpp"
#include "topology/acceptor.hpp"
#include "topology/change_tickets.hpp"
#include "topology/proposer.hpp"
#include "topology/witnessed_votes.hpp"

namespace starling::topology {

/// A register that is written once for each epoch: the ring that follows the present one. Its voters decide by
/// single-decree Paxos, so two rings of one epoch cannot exist, whichever members propose or fail. Any member
/// may propose; nobody leads. Lamport, Paxos Made Simple; that each set of members decides on its
/// successor is Lamport, Malkhi, Zhou, Vertical Paxos.
///
/// A node that is behind is told the ring it has missed. The register tells no decision: its caller saves the decided
/// ring, goes by it, and spreads it.
class Register {
 public:
  Register(NodeId self, Random random)
      : self_(self),
        random_(Random(random).fork()),
        acceptor_(tickets_),
        proposer_(self, random, tickets_, acceptor_, incarnation_) {}
  Register(const Register&) = delete;
  Register& operator=(const Register&) = delete;

  /// After a start, before on_ring(): the records of the acceptor, the incarnation and the witnessed votes, or empty.
  Result<> resume(BytesView vote, BytesView incarnation = {}, BytesView witnessed = {});
  /// This node goes by `ring` now, durably: its epoch is decided, the next one is voted on.
  void on_ring(const ring::Ring& ring);

  /// `next` may follow the present ring. Not while a proposal of ours is under way.
  void propose(const ring::Ring& next, Instant now, port::Outbox& out);
  /// Another node may have accepted the ring all the same, and it may yet be decided.
  void abandon() { proposer_.abandon(); }
  bool proposing() const { return proposer_.proposing(); }
  /// Returns whether this node is proposing a next ring, or has accepted one.
  bool is_pending() const { return proposing() || has_accepted(); }
  bool has_accepted() const { return !acceptor_.accepted_ring().empty(); }
  /// Proposes the ring that this node has accepted, if any: its proposer may have crashed or given up.
  void finish_pending(Instant now, port::Outbox& out);
  /// Counts how often voters were asked to accept a ring of ours. Until then it cannot be decided.
  std::uint64_t offers() const { return proposer_.offers(); }
  /// Begins a new incarnation, because the directory may have forgotten votes.
  void renew(port::Outbox& out);
  /// While rings have no incarnations: from now on, also after a crash, the node votes only when enough of the other
  /// voters have told what it may have said.
  void doubt_votes(port::Outbox& out);
  /// Asks the other voters to admit a new incarnation, or for votes that are in doubt. Call it periodically.
  void recover_votes(Instant now, port::Outbox& out);
  /// Reports that the node lacks no data. Before the upgrade is finished, that ends the need for a new incarnation.
  void on_recovered(port::Outbox& out);
  std::uint64_t incarnation() const { return incarnation_.value(); }
  bool admitted() const { return admitted_; }
  /// Returns, once, whether a ring has replaced this incarnation: another copy of the directory has voted since.
  bool take_superseded() { return std::exchange(superseded_, false); }
  /// While frozen, the node neither proposes nor votes.
  void set_frozen(bool frozen);

  /// Call it periodically.
  void save_witnessed(port::Outbox& out) { witnessed_.save(*ring_, out); }
  wire::WitnessedVote last_vote_of(NodeId peer) const;
  bool has_forgotten(const wire::WitnessedVote& seen) const { return acceptor_.has_forgotten(seen); }
  /// The ring that a majority has accepted, once; perhaps another one than ours.
  std::optional<ring::Ring> take_decided() { return proposer_.take_decided(); }

  void on_message(NodeId from, const wire::PaxosPrepare& message, Instant now, port::Outbox& out);
  void on_message(NodeId from, const wire::PaxosPromise& message, Instant now, port::Outbox& out);
  void on_message(NodeId from, const wire::PaxosAccept& message, Instant now, port::Outbox& out);
  void on_message(NodeId from, const wire::PaxosAccepted& message, Instant now, port::Outbox& out);
  /// For tickets of ChangeTickets::Owner::votes.
  void on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, Instant now, port::Outbox& out);
  void on_timer(port::Ticket ticket, Instant now, port::Outbox& out) { proposer_.on_timer(ticket, now, out); }

 private:
  bool voted_on(NodeId from, Epoch epoch, Instant now, port::Outbox& out);
  bool may_follow(NodeId from, BytesView ring, port::Outbox& out) const;
  void witness(NodeId peer, const wire::WitnessedVote& vote);
  void pass_on(std::optional<Acceptor::Reply> reply, Instant now, port::Outbox& out);

  NodeId self_;
  Random random_;
  std::optional<ring::Ring> ring_;
  ChangeTickets tickets_{ChangeTickets::Owner::votes};
  Acceptor acceptor_;
  Incarnation incarnation_{self_, tickets_};
  Proposer proposer_;
  WitnessedVotes witnessed_{tickets_};
  bool admitted_{true};
  bool superseded_{};
  bool frozen_{};
};

}  // namespace starling::topology
