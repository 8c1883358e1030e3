#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "repair/peer_views.hpp"
#include "repair/step.hpp"

namespace starling::repair {

/// Lets deletes vanish by proof: a tombstone goes when every other replica of its partition is known
/// to have received it, or is excluded (admin/exclusion/exclusions.hpp). Storage removes those that all of
/// the watermarks cover; this decides when it is worth asking. A linked site or a named reader of the change feed is
/// one more witness, unless it is suspended.
///
/// A retry record (causal/retry_record.hpp) must also outlast the attempts on members that are no replicas: a frozen
/// coordinator, a fallback node or a former owner. It stays until all members have been reachable, and the ring
/// settled, for Config::retry_record_life.
class Reaper {
 public:
  /// What a survey of ours says of one of our partitions.
  void consider(const storage::PartitionSurvey& survey, const PeerViews& views, Step& step);
  void go_on(const PeerViews& views, Step& step);
  /// False for an answer to another caller.
  bool on_storage(port::Ticket ticket, Result<storage::Answer>& answer, const PeerViews& views, Step& step);

  /// Rows that wait to be reaped, by partition, as of the last survey.
  const std::map<PartitionId, std::uint64_t>& waiting() const { return tombstones_; }
  std::uint64_t reaped() const { return reaped_; }

 private:
  /// Measures the age of a partition's dots without a wall clock.
  struct Ageing {
    causal::Seen aged;
    causal::Seen waiting;  ///< what had been seen when `waited` was zero
    Duration waited{};
    std::optional<Instant> surveyed;  ///< unset if the cluster was not whole then
  };

  struct Pass {
    std::uint64_t known{};
    bool found_some{};
  };

  const causal::Seen& age(const storage::PartitionSurvey& survey, const Step& step);

  std::map<PartitionId, Ageing> ageing_;
  std::map<PartitionId, std::uint64_t> tombstones_;
  std::map<PartitionId, std::uint64_t> in_vain_;  ///< what was known when there was nothing to reap
  std::map<PartitionId, Pass> queue_;
  std::map<std::uint64_t, PartitionId> under_way_;  ///< by ticket
  std::uint64_t reaped_{};
};

}  // namespace starling::repair
