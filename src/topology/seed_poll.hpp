#pragma once

#include <map>
#include <string>
#include <vector>

#include "port/outbox.hpp"
#include "port/tickets.hpp"

namespace starling::topology {

/// Finds out whether a node may found a cluster beside its seeds: only if all of them answer, in one round, that they
/// know of none. A silent seed may be a member.
class SeedPoll {
 public:
  /// `configured`: the number of entries in cluster.seeds, whose names may not have been resolved yet.
  SeedPoll(Address self, std::vector<Address> seeds, std::size_t configured, port::Tickets& tickets)
      : self_(self), seeds_(std::move(seeds)), configured_(configured), tickets_(tickets) {}

  /// Begins a round, and schedules the next.
  void ask(Instant now, port::Outbox& out);
  void on_seeds(std::vector<Address> seeds) { seeds_ = std::move(seeds); }
  void on_timer(port::Ticket ticket, Instant now, port::Outbox& out);
  void on_reply(const wire::FoundingProbeReply& reply);
  void discard_round() { resolved_ = false; }

  bool all_empty() const { return resolved_ && open_.empty(); }
  /// Returns the seeds that have not answered so, in words.
  std::string missing() const;
  /// Returns the cause of the wait and its remedy.
  std::string waiting_for() const;

 private:
  Address self_;
  std::vector<Address> seeds_;
  std::size_t configured_;
  port::Tickets& tickets_;
  port::Ticket timer_;
  bool resolved_{};
  std::map<wire::RequestId, Address> open_;
};

}  // namespace starling::topology
