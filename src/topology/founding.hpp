#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/random.hpp"
#include "port/event.hpp"
#include "port/outbox.hpp"
#include "port/tickets.hpp"
#include "topology/founder.hpp"
#include "topology/founding_types.hpp"
#include "topology/joiner.hpp"
#include "topology/participant.hpp"
#include "topology/seed_poll.hpp"

namespace starling::topology {

/// How a node comes into a cluster. A cluster begins by one explicit init, accepted by every founding member or by
/// none; the node that is asked is the founder. Or a node asks to be taken into one that there is. It takes
/// part in one founding at a time, and in none once it belongs to a cluster or is about to keep the
/// welcome to one. Owns the tickets of Room::topology except RingBook's.
class Founding {
 public:
  /// `cluster`: the one this node belongs to already, if any.
  Founding(FoundingConfig config, std::optional<ClusterRecord> cluster, Random random);
  Founding(const Founding&) = delete;
  Founding& operator=(const Founding&) = delete;

  /// Takes up a proposal that this node had voted for when it stopped (the bytes of its record).
  Result<void> resume(BytesView proposal_record, Instant now, port::Outbox& out);
  /// Follows an invitation that this node had received when it stopped (likewise).
  Result<void> resume_joining(BytesView invitation_record, Instant now, port::Outbox& out) {
    return joiner_.resume(invitation_record, now, out);
  }
  /// A cluster of this node only, without a client.
  void found_alone(Instant now, port::Outbox& out);
  /// The same, once the seeds have confirmed that they are in no cluster. Of two such nodes, the lower id goes first.
  /// `cofounders` are seeds that become members with this node.
  void found_beside(std::vector<Address> seeds, std::size_t configured, Instant now, port::Outbox& out,
                    std::vector<Address> cofounders = {});
  void on_init(port::ClientToken client, const port::InitRequest& request, Instant now, port::Outbox& out);
  /// Begins to found a cluster with these peers, if all seeds have just answered that they are in none. Otherwise it
  /// fails with what it waits for, and keeps asking the seeds for the next call.
  Result<> try_to_found(std::vector<Address> peers, std::vector<Address> seeds, std::size_t configured, Instant now,
                        port::Outbox& out);
  /// Returns the other nodes of this installation that were in no cluster a moment ago, with their ids, names and
  /// peers.
  std::vector<wire::JoinAsk> unfounded(Instant now) const;
  /// Asks there to be taken in, until it is. `at_once`: without an operator's word, which is not for a node that has
  /// left and was started again. Of such a node the caller learns from the ring that it is in again, and says
  /// stop_asking().
  void ask_to_join(std::vector<Address> seeds, bool at_once, Instant now, port::Outbox& out);
  void stop_asking() { joiner_.stop(); }
  /// The names of the seeds lead there now.
  void on_seeds(std::vector<Address> seeds);
  void set_usage(const std::optional<wire::Usage>& usage) { config_.usage = usage; }

  void on_message(NodeId from, const wire::FoundingProbe& probe, Instant now, port::Outbox& out);
  void on_message(NodeId from, const wire::FoundingProbeReply& reply, Instant now, port::Outbox& out);
  void on_message(NodeId from, const wire::FoundingPropose& proposal, Instant now, port::Outbox& out);
  void on_message(NodeId from, const wire::FoundingVote& vote, Instant now, port::Outbox& out);
  void on_message(NodeId from, const wire::FoundingQuery& query, Instant now, port::Outbox& out);
  void on_message(NodeId from, const wire::FoundingDecision& decision, Instant now, port::Outbox& out);
  /// Asked by a node that takes us for a member: it is told that we are in no cluster.
  void on_message(NodeId from, const wire::JoinAsk& ask, Instant now, port::Outbox& out);
  void on_message(NodeId from, const wire::JoinInvite& invite, Instant now, port::Outbox& out);
  /// A node that has a ring takes that of the welcome as any other (RingBook).
  void on_message(NodeId from, const wire::JoinWelcome& welcome, Instant now, port::Outbox& out);
  void move_to(const Address& peer) { config_.peer = peer; }
  void on_timer(port::Ticket ticket, Instant now, port::Outbox& out);
  void on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, Instant now, port::Outbox& out);

  /// The cluster that a founding or a welcome has just made this node a member of, once.
  std::optional<Founded> take_founded() { return std::exchange(founded_, std::nullopt); }
  /// Why this node is in no cluster yet, for an operator or client who is refused.
  std::string waiting_for() const;
  /// Returns whether this node has committed itself to a cluster, or to the outcome of a founding.
  bool is_entering() const { return refusal_of_init().has_value(); }
  bool expects_cluster() const { return joiner_.knows_cluster() || is_entering(); }

 private:
  wire::FoundingProbeReply introduction(wire::RequestId request) const;
  std::optional<Error> refusal_of_init() const;
  std::string refusal_of(const wire::FoundingPropose& proposal) const;
  void found_if_seeds_are_empty(Instant now, port::Outbox& out);
  void on_unfounded(wire::JoinAsk node, Instant now);
  void joined(std::optional<Founded> founded);

  FoundingConfig config_;
  Random random_;
  port::Tickets tickets_{port::Room::topology};
  std::optional<ClusterRecord> cluster_;
  std::optional<Founder> founder_;
  Participant participant_;
  Joiner joiner_;
  std::vector<Address> cofounders_;
  std::optional<SeedPoll> seed_poll_;
  std::optional<SeedPoll> seed_check_;                              ///< for try_to_found(): it founds nothing by itself
  std::map<Address, std::pair<wire::JoinAsk, Instant>> unfounded_;  ///< and until when each counts
  std::optional<Founded> founded_;
};

}  // namespace starling::topology
