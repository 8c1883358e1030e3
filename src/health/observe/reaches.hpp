#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "health/observe/event_log.hpp"
#include "health/observe/impairments.hpp"
#include "port/outbox.hpp"
#include "port/tickets.hpp"

namespace starling::health {

/// Exchanges the members' reports on their health, usage and settings. A member that is impaired reports to all, every
/// second and once afterwards. The others report only when asked, so a healthy cluster sends nothing.
class Reaches {
 public:
  using Then = std::function<void(const port::View&, port::Outbox&)>;

  /// `recovering`: this node's recovering partitions; kept by reference.
  Reaches(NodeId self, const std::set<PartitionId>& recovering, port::Tickets& tickets)
      : self_(self), recovering_(recovering), tickets_(tickets) {}

  // What this node reports.
  void set_usage(const std::optional<wire::Usage>& usage) { own_.usage = usage; }
  void set_settings(const wire::Settings& settings) { own_.settings = settings; }
  void set_limitation(std::string_view limitation) { own_.limitation = limitation; }
  void set_links(std::vector<wire::LinkReport> links) { own_.links = std::move(links); }
  void set_ring_pending(bool pending) { own_.ring_pending = pending; }
  void set_erasure(wire::ErasureReport erasure) { own_.erasure = std::move(erasure); }
  /// Counts a row that another replica turned out to have lost.
  void on_row_lost(Instant now, port::Outbox& out);
  /// Returns the log that questions and replies carry, to members that have another.
  EventLog& event_log() { return event_log_; }
  const EventLog& event_log() const { return event_log_; }

  /// Asks all reachable members for a report, at most once a second.
  void ask(const port::View& view, port::Outbox& out);
  /// Asks them at once, and calls `then` when all have answered, or after a timeout. Silent ones count as limited.
  void survey(const port::View& view, port::Outbox& out, Then then);

  /// `token_uses` go into the reply, if one is wanted.
  void on_message(NodeId from, const wire::Reach& reach, const port::View& view, port::Outbox& out,
                  std::vector<wire::TokenUse> token_uses = {});
  void on_connected(NodeId peer, const port::View& view, port::Outbox& out);
  /// The peer may return in any state, so it counts as limited until it reports.
  void on_peer_lost(NodeId peer);
  /// Announces this node's impairments, and ends surveys. Must run at least every second.
  void after_step(const port::View& view, port::Outbox& out);

  /// Returns a member's report of the last few seconds, or null. This node's has only what was set above.
  const wire::Reach* report_of(NodeId node, Instant now) const;
  /// Returns whom each other member does not reach.
  std::vector<port::Reach> told(const port::View& view) const;
  Impairments impairments(const port::View& view) const;
  /// Returns the lost rows that all members have found. Each member's count expires an hour after its last increase.
  std::uint64_t lost_rows(Instant now) const;

 private:
  struct Told {
    wire::Reach report;
    Instant at;
  };
  struct Survey {
    std::set<NodeId> awaited;
    Instant deadline;
    Then then;
  };

  wire::Reach report(const port::View& view, bool reply_wanted, std::uint64_t survey = 0);
  void send_with_events(NodeId to, wire::Reach message, port::Outbox& out) const;
  std::set<NodeId> send_to_all(const wire::Reach& message, const port::View& view, port::Outbox& out) const;
  bool is_impaired() const;
  std::uint64_t own_lost_rows(Instant now) const { return now < lost_rows_until_ ? lost_rows_ : 0; }

  NodeId self_;
  const std::set<PartitionId>& recovering_;
  port::Tickets& tickets_;
  wire::Reach own_;
  EventLog event_log_;
  std::uint64_t lost_rows_{};
  Instant lost_rows_until_;
  std::map<NodeId, Told> told_;
  std::set<NodeId> unknown_;  ///< have not reported since a lost connection or a missed survey
  Instant next_retry_;
  std::map<std::uint64_t, Survey> surveys_;
  Instant next_question_;
  Instant next_announcement_;
  bool reported_impairment_{};
};

}  // namespace starling::health
