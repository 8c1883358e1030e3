#pragma once

#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "base/random.hpp"
#include "port/event.hpp"
#include "port/outbox.hpp"
#include "port/peers.hpp"
#include "ring/ring.hpp"
#include "topology/change_outcome.hpp"
#include "topology/change_tickets.hpp"
#include "topology/voter_watch.hpp"

namespace starling::topology {

/// Begins a new lineage of rings (ring/lineage.hpp) when a majority of the members is gone for good, so that the
/// register can decide nothing. An operator says at a member that is left which ones are gone; that member makes
/// the ring of the others, asks all of them, and goes by it, durably, once every one has agreed. That decides it; the
/// others are told as of any ring.
///
/// - It is refused while a majority of the voters can be reached: then they decide. So it is while some are only
///   suspected, if one that is named can be reached by one that is asked, and if a member is neither named nor agrees.
/// - Members that have lost state do not count toward that majority, and the new ring admits their incarnations. With
///   conflicting rings no member counts, and the beginner's ring prevails. Either way, no member need be gone.
/// - At most one new lineage comes out of it among the nodes that are left: a node that has an attempt of its own
///   under way agrees to no other. Of two attempts that were both decided each would have had the word of the other's
///   beginner, given before that one began; both cannot be.
/// - Nothing is remembered of it but the ring. Should the beginner stop before it goes by the ring, nothing has
///   happened; after that, each node that hears of it goes by it. A beginner that is lost then has to be named.
/// - Where operators name each other's half as gone, there are two lineages. They never merge (ring::descends()).
class NewLineage {
 public:
  NewLineage(NodeId self, Random random) : self_(self), random_(random) {}

  /// The ring that would begin it, or why none may.
  Result<ring::Ring> forecast(std::span<const NodeId> gone, const port::View& view, const Obstacles& obstacles = {});
  /// An operator's word. Its outcome comes by take_outcome().
  void begin(port::ClientToken client, std::span<const NodeId> gone, Instant deadline, const port::View& view,
             port::Outbox& out, const Obstacles& obstacles = {}, std::uint64_t incarnation = 0);

  void on_message(NodeId from, const wire::LineageAsk& ask, const port::View& view, port::Outbox& out,
                  const Obstacles& obstacles = {}, std::uint64_t incarnation = 0,
                  const std::vector<std::uint64_t>& revoked = {}) const;
  void on_message(NodeId from, const wire::LineageReply& reply);
  void on_timer(port::Ticket ticket, Instant now, port::Outbox& out);
  /// The node goes by another ring, perhaps ours.
  void on_ring(const ring::Ring& before, const ring::Ring& ring);

  /// A ring that everybody has agreed to, once: it is to be saved, and then gone by.
  std::optional<ring::Ring> take_decided();
  /// It could not be.
  void give_up(Error why);

  std::optional<ChangeOutcome> take_outcome() { return std::exchange(outcome_, std::nullopt); }

 private:
  static constexpr Duration ask_period = 500ms;

  struct Attempt {
    port::ClientToken client;
    wire::RequestId request;
    Epoch base;  ///< of the ring that everybody has to go by
    ring::Ring ring;
    std::set<NodeId> silent;  ///< those who have not agreed yet
    Instant deadline;
    std::map<NodeId, std::uint64_t> incarnations;  ///< of those who have agreed
    bool decided{};
    std::vector<std::uint64_t> revoked{};  ///< the tokens that a conflicting ring has revoked
  };

  void ask(Instant now, port::Outbox& out);
  void end(Result<ChangeBegun> result);

  NodeId self_;
  Random random_;
  ChangeTickets tickets_{ChangeTickets::Owner::new_lineage};
  std::optional<Attempt> attempt_;
  std::optional<ChangeOutcome> outcome_;
  port::Ticket timer_;
};

}  // namespace starling::topology
