#pragma once

#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "port/outbox.hpp"
#include "port/tickets.hpp"
#include "ring/ring.hpp"

namespace starling::recovery {

/// After a start: are our actors still ours to issue under? A directory that was copied, restored
/// or rolled back has forgotten dots that other replicas have seen, and would issue them again. So
/// each replica of our partitions, and each node that may keep a write for one of them, is asked
/// whether it has seen more than we have issued. An actor that a peer knows better, or that not
/// everybody has confirmed in time, is put in doubt, durably, and the next put mints a new one.
/// (riak_kv #679, #1094, #1643.)
///
/// A node that only stored other nodes' writes has no such dots. So each neighbour also names the last write that this
/// node has acknowledged to it; a directory that lacks that write was rolled back.
///
/// If the whole cluster was rolled back, no peer knows better. So a node keeps its actors only if a peer *vouches* for
/// it, which has been running since the node last served. A crash may also have lost the last dots before any peer got
/// them. A linked site, a watch or the feed may have them all the same, and would skip new writes that reuse them. So
/// after a crash, the node keeps its actors only if all neighbours vouch, and none knows of such a reader.
class ActorCheck {
 public:
  /// `retired`: actors that issue no more. The others are asked about them too, since that shows a rollback.
  ActorCheck(NodeId self, Duration patience, port::Tickets& tickets, std::vector<storage::ActorClaim> retired = {},
             bool unclean_stop = false)
      : self_(self),
        patience_(patience),
        tickets_(tickets),
        retired_(std::move(retired)),
        unclean_stop_(unclean_stop) {}

  void start(Instant now, port::Outbox& out);
  /// Others may hold our partitions now, and who held them may be gone: they are asked instead, within the same time.
  void on_ring(port::Outbox& out);
  /// All of them, whatever the others say: a peer knows a later life of this directory.
  void doubt_all(const ring::Ring& ring, port::Outbox& out);
  void on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, const ring::Ring& ring, Instant now,
                 port::Outbox& out);
  void on_reply(NodeId from, const wire::ActorCheckReply& reply, const ring::Ring& ring, port::Outbox& out);
  void on_connected(NodeId node, port::Outbox& out);
  void on_timer(port::Ticket ticket, Instant now, port::Outbox& out);

  /// A peer knows more of what this directory has done than the directory does.
  bool rolled_back() const { return rolled_back_; }
  /// Every actor is either confirmed or durably in doubt.
  bool done() const { return stage_ == Stage::done && lookups_.empty(); }
  /// Returns whether a check has begun and not ended. A new member has nothing to check.
  bool running() const { return stage_ != Stage::idle && !done(); }

 private:
  enum class Stage : std::uint8_t { idle, listing, asking, doubting, done };
  /// A neighbour that has not answered yet, and the actors of the partitions that we share.
  using Waiting = std::map<NodeId, wire::ActorCheck>;

  void divide(const std::vector<storage::ActorClaim>& claims, const ring::Ring& ring);
  void store(port::Outbox& out);
  void ask_all(Instant now, port::Outbox& out);
  void conclude(port::Outbox& out);
  void arm(Instant at, port::Outbox& out);

  NodeId self_;
  Duration patience_;
  port::Tickets& tickets_;
  std::vector<storage::ActorClaim> retired_;
  bool unclean_stop_;
  bool needs_vouching_{};
  bool may_have_readers_{};
  bool is_vouched_for_{};
  std::set<PartitionId> claimed_;  ///< the partitions that have an actor
  Stage stage_{Stage::idle};
  Waiting waiting_;
  wire::RequestId question_;  ///< the last one; answers to earlier ones may be about less
  std::set<PartitionId> doubted_;
  std::set<NodeId> unheard_;        ///< neighbours that have not replied since the start
  std::set<port::Ticket> lookups_;  ///< of acknowledged writes
  bool rolled_back_{};
  port::Ticket storing_;
  port::Ticket timer_;
  Instant deadline_;
};

/// Tells a peer that this node is serving, so that the peer can vouch for its next start.
void announce_serving(NodeId peer, const ring::Ring& ring, port::Outbox& out);

/// The other side: looks up for a neighbour that has just started whether we know its actors better.
class ActorWitness {
 public:
  explicit ActorWitness(port::Tickets& tickets) : tickets_(tickets) {}

  /// `acknowledged`: the last write that `from` has acknowledged to us.
  void on_message(NodeId from, const wire::ActorCheck& check, const ring::Ring& ring, port::Outbox& out,
                  std::optional<wire::ActorCheck::Claim> acknowledged = {});
  void on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, port::Outbox& out);
  bool vouches_for(NodeId node) const { return have_served_.contains(node); }
  /// Takes the answers to this node's own check, so that its restart forgets no reader.
  void on_reply(const wire::ActorCheckReply& reply) { knows_readers_ |= reply.knows_readers; }

 private:
  struct Question {
    port::Ticket looking_up;
    wire::RequestId request;
    std::optional<wire::ActorCheck::Claim> acknowledged;
  };

  port::Tickets& tickets_;
  std::map<NodeId, Question> asked_;  ///< the last question of each
  std::set<NodeId> have_served_;      ///< while this process was running
  bool knows_readers_{};
};

}  // namespace starling::recovery
