#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "feed/replica_reports.hpp"
#include "sites/runner/runner.hpp"
#include "wire/changes.hpp"

namespace starling::feed {

/// One replica's answer to a search, checked.
struct ReplicaNames {
  NodeId node;
  std::vector<ring::Key> keys;
  ring::Key complete_to;
  causal::Seen seen;
  bool lacks_deletes{};
  bool holds_unsettled{};
};

/// The answers of a partition's replicas to one search.
struct PartitionNames {
  bool has_majority() const { return answers.size() >= majority; }
  /// Returns the dots that a majority of the replicas has reported.
  causal::Seen seen_by_majority() const;

  wire::NameSearch search;
  std::size_t replicas{};
  std::size_t majority{};
  std::vector<ReplicaNames> answers{};  ///< first those that can name all deletes, and then as they have arrived
  causal::Seen held{};                  ///< the union of their `seen`
  bool rings_differ{};                  ///< a replica has another version of the partition
  bool is_postponed{};                  ///< a replica has spent its time on earlier searches
};

struct NameRound {
  std::vector<PartitionNames> partitions;       ///< one for each search
  std::set<NodeId> heard{};                     ///< the nodes that have answered
  std::uint64_t highest_round{};                ///< of these nodes
  std::uint64_t running_since_ms = UINT64_MAX;  ///< the earliest that one of them knows
};

/// Runs each search at all replicas of its partition, with one message per node. A majority's answers are enough,
/// unless only the others can tell whether the position is still valid. Those are awaited briefly.
///
/// A majority of each of the `checked` partitions only has to tell what has changed. All replies go into `reports`,
/// also the late ones.
void find_names(sites::Runner& runner, std::vector<wire::NameSearch> searches, std::vector<PartitionId> checked,
                const wire::ChangeFilter& filter, std::shared_ptr<ReplicaReports> reports,
                std::function<void(NameRound)> then);

/// Returns whether a majority of the partition's replicas is among these nodes.
bool has_majority(const std::set<NodeId>& nodes, PartitionId partition, const ring::Ring& ring);

}  // namespace starling::feed
