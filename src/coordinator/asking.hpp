#pragma once

#include <cstdint>
#include <optional>

#include "base/error.hpp"
#include "coordinator/quorum.hpp"
#include "coordinator/replica_set.hpp"
#include "coordinator/step.hpp"

namespace starling::coordinator {

/// Gets an answer from `needed` replicas of a list: as many are asked as are needed, and another
/// for each that fails or is late. Those that are down are passed over, not waited for.
class Asking {
 public:
  Asking(const ReplicaSet& replicas, std::uint32_t needed) : replicas_(replicas), quorum_(replicas.size(), needed) {}

  const ReplicaSet& replicas() const { return replicas_; }
  std::uint32_t needed() const { return quorum_.needed(); }
  /// Acts as the first `count` calls of next(), and returns a bit for each place. Returns 0 and changes nothing if too
  /// few replicas are reachable.
  std::uint32_t first(std::uint32_t count, const Step& step);
  /// Which replica to ask next, if one is left.
  std::optional<std::uint32_t> next(const Step& step);
  /// Returns the place that next() would return now.
  std::optional<std::uint32_t> peek(const Step& step) const;
  /// So many are asked that they would do if none of them failed.
  bool enough_asked() const;
  bool anybody_left() const;

  /// The place of a node whose answer is still wanted.
  std::optional<std::uint32_t> awaited(NodeId from) const;
  void answered(std::uint32_t place) { quorum_.yes(place); }
  void failed(std::uint32_t place, ErrorCode why);
  /// Reports an answer that names a baseline which this node lacks, and so may be of use to another coordinator.
  void note_missing_baseline() { lacks_baseline_ = true; }
  bool has_answered(std::uint32_t place) const { return quorum_.said_yes(place); }

  bool won() const { return quorum_.won(); }
  bool lost() const { return quorum_.lost(); }
  /// Why it was lost.
  Error unavailable() const;
  /// A replica goes by another ring than we do, so that a later attempt may fare better.
  bool rings_differ() const { return rings_differ_; }
  /// Returns whether only such a replica could stand in for one that is late.
  bool should_restart() const { return rings_differ_ && !anybody_left(); }

 private:
  ReplicaSet replicas_;
  Quorum quorum_;
  std::uint32_t asked_{};
  std::optional<ErrorCode> last_refusal_;
  bool rings_differ_{};
  bool lacks_baseline_{};
};

}  // namespace starling::coordinator
