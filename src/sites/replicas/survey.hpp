#pragma once

#include <functional>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "sites/runner/runner.hpp"

namespace starling::sites {

/// The `seen` of a partition's complete replicas, abbreviated.
struct Surveyed {
  PartitionId partition;
  causal::Seen by_any;                     ///< has every write that a majority had acknowledged before the survey
  causal::Seen by_majority;                ///< the dots that a majority of the replicas has
  std::vector<wire::Delivery> upstream{};  ///< as one of the replicas knows them
};

/// The most gaps that an actor has in a surveyed set.
inline constexpr std::size_t surveyed_gaps_max = 128;

inline std::size_t majority_of(std::span<const NodeId> replicas) { return replicas.size() / 2 + 1; }

/// Returns the dots that at least `count` of the sets have.
causal::Seen common_dots(std::span<const causal::Seen> sets, std::size_t count);

/// Returns what a replica with `seen` reports for wire::ReplicaSurvey::Partition::known.
causal::Seen reported_dots(const causal::Seen& seen, const std::optional<causal::Seen>& known);

/// Asks all replicas of the partitions. A partition is left out if no majority of them has answered.
void survey_replicas(Runner& runner, const std::vector<wire::ReplicaSurvey::Partition>& partitions,
                     std::function<void(std::vector<Surveyed>)> then);

/// Sends the request to every member, and returns the replies of those that answer.
template <class Request>
void ask_members(Runner& runner, const Request& request,
                 std::function<void(const std::map<NodeId, typename Request::Reply>&)> then) {
  struct Gathered {
    std::size_t open{};
    std::map<NodeId, typename Request::Reply> replies;
  };
  const auto gathered = std::make_shared<Gathered>();
  for (const ring::Member& member : runner.ring().members()) {
    ++gathered->open;
    runner.ask(member.id, request, [gathered, then, node = member.id](Result<typename Request::Reply> reply) {
      if (reply) gathered->replies.emplace(node, *std::move(reply));
      if (--gathered->open == 0) then(gathered->replies);
    });
  }
}

}  // namespace starling::sites
