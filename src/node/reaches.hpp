#pragma once

#include <map>
#include <set>
#include <vector>

#include "port/outbox.hpp"
#include "port/peers.hpp"

namespace starling::node {

/// Collects each peer's view of reachability. A status request triggers the queries, and the next one shows the
/// answers.
class Reaches {
 public:
  /// `recovering`: this node's recovering partitions; kept by reference.
  explicit Reaches(const std::set<PartitionId>& recovering) : recovering_(recovering) {}

  void ask(const port::View& view, NodeId self, port::Outbox& out);
  void on_message(NodeId from, const wire::Reach& reach, const port::View& view, NodeId self, port::Outbox& out);
  /// Returns the members' recent reports.
  std::vector<port::Reach> told(const port::View& view) const;
  /// Returns the recovering partitions of each member that has some, this node included.
  std::map<NodeId, std::set<PartitionId>> recovering(NodeId self, Instant now) const;

  /// Sets the usage that this node reports.
  void set_usage(const std::optional<wire::Usage>& usage) { usage_ = usage; }
  /// Returns the usage that another member has reported in the last few seconds.
  std::optional<wire::Usage> usage_of(NodeId node, Instant now) const;

  /// Counts a row that another replica turned out to have lost.
  void on_row_lost(Instant now, port::Outbox& out);
  /// Returns that count over all members. Each member's count expires an hour after its last increase.
  std::uint64_t lost_rows(Instant now) const;

 private:
  wire::Reach report(const port::View& view, NodeId self, bool reply_wanted) const;
  std::uint64_t own_lost_rows(Instant now) const { return now < lost_rows_until_ ? lost_rows_ : 0; }

  struct Told {
    std::vector<NodeId> missed;
    Instant at;
    std::optional<wire::Usage> usage;
    std::uint64_t lost_rows{};
    std::vector<PartitionId> recovering;
  };
  std::uint64_t lost_rows_{};
  Instant lost_rows_until_;
  std::optional<wire::Usage> usage_;
  const std::set<PartitionId>& recovering_;
  std::map<NodeId, Told> told_;
  Instant next_question_;
};

}  // namespace starling::node
