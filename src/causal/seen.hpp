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
class Seen {
 public:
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
  bool empty() const { return actors_.empty(); }
  /// The highest counter seen of an actor, 0 for none.
  std::uint64_t max(ActorId actor) const;

  /// The gap-free part, kept up to date by every change.
  const VersionVector& base() const { return base_; }
  /// These act on base(). Sets that are made from this one inherit its baseline.
  void rebase(const BaselinePtr& baseline) { base_.rebase(baseline); }
  void drop_baseline() { base_.drop_baseline(); }
  using Entry = std::pair<ActorId, DotSet>;
  /// Returns the sets in the order of their actors. They are contiguous, so that a write can prefetch them.
  std::span<const Entry> actors() const { return actors_; }
  /// Returns the set of an actor, or null.
  const DotSet* find(ActorId actor) const;

  friend bool operator==(const Seen& a, const Seen& b) { return a.actors_ == b.actors_; }

 private:
  DotSet& find_or_add(ActorId actor);

  std::vector<Entry> actors_;
  VersionVector base_;
};

}  // namespace starling::causal
