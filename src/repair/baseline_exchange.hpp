#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "causal/baselines.hpp"
#include "port/outbox.hpp"
#include "port/peers.hpp"
#include "port/repair.hpp"
#include "port/tickets.hpp"
#include "storage/boot_record.hpp"

namespace starling::repair {

/// Creates baselines as actors come and go, and brings each to every node (docs/internals/ageing.md).
///
/// The updates form a set that only grows, so the nodes need not agree on anything: each fetches what another one has.
/// A node begins to use its baselines once all members have the same ones, or a majority and all reachable members if
/// the clocks have grown large. A member that was away then cannot read their messages until it has caught up, which
/// takes a round trip and two commits.
class BaselineExchange {
 public:
  /// Takes the updates out of `boot`.
  BaselineExchange(storage::BootRecord& boot, port::Tickets& tickets);

  /// Also has the fetched updates that the disk has refused, so that a full node can read its peers' replies. The shard
  /// knows only stored ones, so no row can name a baseline that a crash loses.
  const causal::Baselines& baselines() const { return baselines_; }
  /// Returns whether a majority of the members has said that it holds no others.
  bool has_all() const { return has_all_; }
  bool is_fetching() const { return !wanted_.empty(); }
  /// It is a few seconds old.
  const port::Age& age() const { return age_; }

  /// Call it at the start, and then about once a second.
  void poll(const port::View& view, port::Outbox& out);
  /// A change of members adds actors, and the rows that move next should not have to list them.
  void on_ring(const port::View& view, port::Outbox& out);
  void on_connected(NodeId peer, const port::View& view, port::Outbox& out);
  void on_peer_lost(NodeId peer);
  void on_message(NodeId from, const wire::BaselinesHeld& held, const port::View& view, port::Outbox& out);
  void on_message(NodeId from, const wire::BaselinesRequest& request, const port::View& view, port::Outbox& out);
  void on_message(NodeId from, const wire::BaselinesReply& reply, const port::View& view, port::Outbox& out);
  void on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, const port::View& view, port::Outbox& out);

 private:
  struct Wanted {
    NodeId holder;
    bool is_requested{};
  };
  struct Storing {
    Bytes update;
    std::size_t copy{};
  };

  /// Returns the digest of the updates that are on the disk. Peers count only on those.
  std::uint64_t stored_digest() const;
  void exchange(const port::View& view, port::Outbox& out);
  void tell(NodeId peer, bool reply_wanted, port::Outbox& out) const;
  void fetch(port::Outbox& out);
  /// The two copies take separate commits, so that one damaged block rarely holds both.
  void store(Bytes update, std::size_t copy, port::Outbox& out);
  void on_update_stored(const Storing& stored, bool has_succeeded, const port::View& view, port::Outbox& out);
  /// Begins to use the latest baselines if the members have them, and learns which partitions need a new one.
  void advance(const port::View& view, port::Outbox& out);
  void create_update(const storage::RebaseAnswer& found, const port::View& view, port::Outbox& out);

  NodeId self_;
  port::Tickets& tickets_;
  causal::Baselines baselines_;
  std::vector<Bytes> to_store_again_;  ///< they lack a copy, or both
  std::set<std::uint64_t> unstored_;
  std::map<NodeId, std::uint64_t> digests_;
  bool has_all_{};
  std::map<std::uint64_t, Wanted> wanted_;  ///< until they are stored
  Instant fetched_at_;
  std::map<port::Ticket, Storing> storing_;
  std::vector<std::uint64_t> unannounced_;
  std::optional<port::Ticket> rebasing_;
  Instant rebase_due_;
  port::Age age_;
  Instant age_due_;
};

}  // namespace starling::repair
