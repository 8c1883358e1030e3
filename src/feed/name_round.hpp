#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "sites/local/local_site.hpp"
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
  std::map<NodeId, std::uint64_t> stamps{};     ///< of the nodes that have answered, for Feed::await_write()
  std::uint64_t highest_round{};                ///< of these nodes
  std::uint64_t running_since_ms = UINT64_MAX;  ///< the earliest that one of them knows
};

/// Runs each search at all replicas of its partition, with one message per node. A majority's answers are enough,
/// unless only the others can tell whether the position is still valid. Those are awaited briefly.
void find_names(sites::Runner& runner, std::vector<wire::NameSearch> searches, const wire::ChangeFilter& filter,
                std::function<void(NameRound)> then);

/// Has this node answer those searches from its own replicas.
void serve_names(sites::LocalSite& local, std::function<std::uint64_t()> highest_round);

}  // namespace starling::feed
