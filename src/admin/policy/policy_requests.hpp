#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "health/observe/roster.hpp"
#include "port/client.hpp"
#include "port/outbox.hpp"
#include "port/secrets.hpp"
#include "topology/change_tickets.hpp"
#include "topology/epoch_watch.hpp"
#include "topology/register.hpp"

namespace starling::admin {

/// Turns clients' policy changes into rings, one at a time.
///
/// - A change that alters nothing, or that the policy refuses, is decided as a ring too: this node's policy may be
///   stale, and only the register can tell.
/// - A change takes effect at most once. It is proposed again only if another ring is known to have won its epoch, or
///   if no voter was asked to accept it. Otherwise a repeated `add` could bring back a user who was removed meanwhile.
class PolicyRequests {
 public:
  PolicyRequests(const health::Roster& roster, topology::Register& votes, topology::EpochWatch& epochs,
                 const port::SecretSource& secrets)
      : roster_(roster), votes_(votes), epochs_(epochs), secrets_(secrets) {}

  void on_client(port::ClientToken client, port::PolicyRequest request, const port::View& view, port::Outbox& out);
  /// Concludes the proposal that this node made for an epoch up to the new ring's.
  void on_ring(const port::View& view, port::Outbox& out);
  void on_timer(port::Ticket ticket, const port::View& view, port::Outbox& out);
  void after_step(const port::View& view, port::Outbox& out);

  /// Returns who has asked for the last change that this node has proposed, if its ring is later than `epoch`.
  std::string author_since(Epoch epoch) const { return authored_ > epoch ? author_ : std::string(); }

 private:
  struct Order {
    port::ClientToken client;
    ring::PolicyChange change;
    Instant deadline;
    std::optional<ring::Requester> requester;
    std::string author;
  };
  /// The ring proposed for the first order.
  struct Proposal {
    ring::Ring ring;
    Result<bool> changes;           ///< the order's outcome if that ring is decided
    std::uint64_t offers_before{};  ///< Register::offers() when it was proposed
  };
  /// A decided change whose reply waits for the members' confirmations.
  struct Decided {
    port::ClientToken client;
    port::PolicyReply reply;
    Instant deadline;
  };

  void propose(const port::View& view, port::Outbox& out);
  bool offered() const;
  /// Ends the first order.
  void conclude(Result<bool> changed, const port::View& view, port::Outbox& out);
  void expire_orders(const port::View& view, port::Outbox& out);

  const health::Roster& roster_;
  topology::Register& votes_;
  topology::EpochWatch& epochs_;
  const port::SecretSource& secrets_;
  std::deque<Order> orders_;
  std::optional<Proposal> proposal_;
  std::vector<Decided> decided_;
  Epoch authored_;
  std::string author_;
  topology::ChangeTickets tickets_{topology::ChangeTickets::Owner::policy};
  std::optional<port::Ticket> timer_;
};

}  // namespace starling::admin
