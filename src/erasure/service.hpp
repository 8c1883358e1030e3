#pragma once

#include <map>
#include <optional>
#include <set>

#include "erasure/row_pass.hpp"
#include "erasure/schedule.hpp"
#include "expiry/early_repair.hpp"
#include "handoff/handoff.hpp"
#include "health/observe/reaches.hpp"
#include "health/observe/roster.hpp"

namespace starling::erasure {

/// Sees to it that no file keeps deleted data for longer than a bound, or after an order (docs/internals/erasure.md).
///
/// In each period every member runs a RowPass, and reports the result to the others. The time that all have reached
/// goes into a mark of the Schedule, which says when the files must be rewritten.
class Service {
 public:
  /// The modules that it waits for. All are kept by reference.
  struct Parts {
    const health::Roster& roster;
    health::Reaches& reaches;
    coordinator::Coordinator& coordinator;
    atomic::Service& atomic;
    repair::Repair& repair;
    expiry::EarlyRepair& early_repair;
    transfer::Transfer& transfer;
    const handoff::Handoff& handoff;
    const std::set<PartitionId>& recovering;
  };

  /// `within`: the bound; kept by reference.
  Service(Parts parts, const storage::BootRecord& boot, const Duration& within, port::Tickets& tickets, Instant now);

  /// To be called about once a second while the node serves.
  void poll(const port::View& view, port::Outbox& out);
  /// Has all members erase what has been deleted so far. Returns the time that they will have erased up to.
  Result<std::uint64_t> order(const port::View& view, port::Outbox& out);
  /// For a node that has left and has no rows: begins to erase its files, and returns whether that is over.
  bool erase_before_exit(const port::View& view, port::Outbox& out);
  /// Ends all work, so that the node can become idle.
  void on_stop();
  void on_report(NodeId from, const wire::Reach& reach, const port::View& view);
  void on_timer(port::Ticket ticket, const port::View& view, port::Outbox& out);
  void on_stored(port::Ticket ticket, const Result<storage::Answer>& answer, const port::View& view, port::Outbox& out);
  void on_swept(port::ChunksSwept swept, const port::View& view, port::Outbox& out);

  port::Erasure status(const port::View& view) const;

 private:
  /// Reported by a node that has never erased, and whose files may be older than the cluster's last erasure.
  static constexpr std::uint64_t never_ms = 1;

  /// A member's last report. Its times stay true while the member is away.
  struct Report : wire::ErasureReport {
    Epoch epoch;
  };
  /// A run of MarkFiles and EraseFiles.
  struct Rewrite {
    std::uint64_t rows_ms{};
    std::uint64_t order_ms{};  ///< the order that it serves, or 0
    bool is_urgent{};
    port::Ticket awaited;
    Instant step_began{};
    storage::EraseFiles command{};
  };

  Step step(const port::View& view, port::Outbox& out) const;
  std::uint64_t within_ms() const { return static_cast<std::uint64_t>(within_ / 1ms); }
  std::uint64_t period_ms() const { return within_ms() / Schedule::periods; }
  bool has_open_order() const { return schedule_.ordered_ms > std::max(schedule_.files_ms, schedule_.tried_ms); }
  /// Returns whether the node has begun to erase, which a short-lived one never does unless it is ordered to.
  bool is_active(Instant now) const;
  Conditions conditions(const port::View& view) const;
  /// Returns the lowest of the other members' values and `own`. A member that has not reported under this ring has 0.
  std::uint64_t lowest(std::uint64_t wire::ErasureReport::*time, std::uint64_t own, const port::View& view) const;
  /// Returns the time that a pass has to reach: that of the last order, or the start of the period.
  std::uint64_t wanted_ms(std::uint64_t now_ms) const;
  std::uint64_t own_files_ms() const { return std::max(schedule_.files_ms, is_new_ ? 0 : never_ms); }
  std::uint64_t cluster_files_ms(const port::View& view) const;
  bool have_all_done_what_they_can(const Step& step) const;

  void forget_future(const Step& step);
  void poll_rows(const Conditions& conditions, const Step& step);
  void poll_files(const Step& step);
  void on_erased(const storage::EraseFilesAnswer& erased, const Step& step);
  void publish(const Conditions& conditions, const Step& step);
  void save(const Step& step) const;

  Parts parts_;
  const Duration& within_;
  port::Tickets& tickets_;
  Instant started_;
  bool is_new_;  ///< the data directory was empty at the start
  Schedule schedule_;
  std::uint64_t delivered_ms_{};
  std::uint64_t rows_ms_{};
  std::optional<RowPass> pass_;
  bool is_pass_ordered_{};
  std::optional<Rewrite> rewrite_;
  std::string obstacle_;  ///< of the last rewrite
  Instant next_rewrite_;
  Instant all_reached_ = started_;  ///< when no member was down
  Instant next_question_;
  bool has_news_{};
  bool erases_before_exit_{};
  wire::ErasureReport own_;
  std::map<NodeId, Report> reports_;
};

/// Returns the status's warning if the bound is not met.
std::optional<std::string> overdue_warning(const port::Erasure& erasure);

}  // namespace starling::erasure
