#pragma once

#include <span>
#include <utility>
#include <vector>

#include "causal/dot_set.hpp"
#include "causal/version_vector.hpp"

namespace starling::causal {

/// Which dots of one partition a replica has seen, over all keys: the node-wide clock of
/// Gonçalves et al. (Concise Server-Wide Causality Management, DAIS 2015), kept per partition.
/// What its base covers need not be written into any object: fill() adds it back.
///
/// It consists of that base and the sets of the few actors that have gaps. An operation on two sets with the same
/// Baseline therefore takes no time for former actors.
class Seen {
 public:
  Seen() = default;
  /// Has all dots that the vector covers.
  explicit Seen(VersionVector base) : base_(std::move(base)) {}

  /// Whether it was not there yet.
  bool add(Dot dot);
  void join(const Seen& other);
  /// Replaces the set of one actor by its union with `dots`.
  void join(ActorId actor, const DotSet& dots);
  Seen intersection(const Seen& other) const;
  /// Returns the dots that `other` lacks.
  Seen without(const Seen& other) const;
  /// Returns the dots that `limits` covers.
  Seen up_to(const VersionVector& limits) const;
  /// Returns the highest dot of each actor.
  VersionVector maxima() const;
  bool contains(Dot dot) const;
  bool covers(const Seen& other) const;
  /// Returns covers(other.up_to(limits)), mostly without building that set.
  bool covers(const Seen& other, const VersionVector& limits) const;
  bool empty() const { return with_gaps_.empty() && base_.empty(); }
  /// The highest counter seen of an actor, 0 for none.
  std::uint64_t max(ActorId actor) const;

  /// The gap-free part, kept up to date by every change.
  const VersionVector& base() const { return base_; }
  /// These act on base(). Sets that are made from this one inherit its baseline.
  void rebase(const BaselinePtr& baseline) { base_.rebase(baseline); }
  void drop_baseline() { base_.drop_baseline(); }
  using Entry = std::pair<ActorId, DotSet>;
  /// Returns the sets that have dots above their base, in the order of their actors.
  std::span<const Entry> with_gaps() const { return with_gaps_; }
  /// Returns the actor's set if it is one of those, and else null.
  const DotSet* find_with_gaps(ActorId actor) const;
  /// Returns the actors that have dots above `floor`, in order.
  std::vector<ActorId> actors_above(const VersionVector& floor) const;
  /// These return copies. The second takes time for each former actor.
  DotSet dots_of(ActorId actor) const;
  std::vector<Entry> actors() const;

  friend bool operator==(const Seen&, const Seen&) = default;

 private:
  /// Returns the actor's set, which `space` holds if it has no gaps.
  const DotSet& view(ActorId actor, DotSet& space) const;
  /// Lets `change` add dots to the actor's set.
  void update(ActorId actor, const auto& change);

  VersionVector base_;
  std::vector<Entry> with_gaps_;  ///< each set's base is also in `base_`
};

}  // namespace starling::causal
