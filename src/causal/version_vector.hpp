#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "causal/baseline.hpp"
#include "causal/dot.hpp"

namespace starling::causal {

/// For each actor, how many of its writes are covered: all of 1..n, no gaps. Entries are sorted
/// by actor and never zero, so equal vectors have equal bytes. (Fidge 1988; DVV, Preguiça 2012.)
///
/// A vector may refer to a Baseline. That changes its size and speed, and never its value.
class VersionVector {
 public:
  VersionVector() = default;
  /// From entries that are what entries() of another vector were; anything else is a bug.
  explicit VersionVector(std::vector<Dot> entries);
  /// From what baseline() and differences() of another vector were.
  VersionVector(BaselinePtr baseline, std::vector<Dot> differences);

  /// 0 for an actor it has never heard of.
  std::uint64_t operator[](ActorId actor) const {
    if (entries_.size() > walked_max) return search(actor);
    for (const Dot& entry : entries_)
      if (entry.actor == actor) return entry.n;
    return baseline_ ? (*baseline_)[actor] : 0;
  }
  bool covers(Dot dot) const { return dot.n <= (*this)[dot.actor]; }
  bool covers(const VersionVector& other) const;
  /// Returns the entries that are higher than those of `other`.
  std::vector<Dot> above(const VersionVector& other) const;

  /// Raises the entry of `dot.actor` to at least `dot.n`.
  void advance(Dot dot);
  /// The least upper bound, in place.
  void join(const VersionVector& other);
  /// Drops every entry that `other` covers, unless the rest takes more space without its baseline.
  void drop_covered_by(const VersionVector& other);

  bool empty() const { return size() == 0; }
  std::size_t size() const { return baseline_ ? size_with_baseline() : entries_.size(); }
  /// Returns a copy of all entries, including those of the baseline.
  std::vector<Dot> entries() const;

  /// Refers to `baseline` from now on, if that takes less space. Ignores null.
  void rebase(const BaselinePtr& baseline);
  /// Holds all entries itself from now on, as it must for a reader that lacks the baseline.
  void drop_baseline() {
    if (baseline_) *this = VersionVector(entries());
  }
  const BaselinePtr& baseline() const { return baseline_; }
  /// Returns the entries that are higher or lower than the baseline's, down to 0. Without a baseline, these are all.
  std::span<const Dot> differences() const { return entries_; }

  friend bool operator==(const VersionVector& a, const VersionVector& b) {
    return a.has_baseline_of(b) ? a.entries_ == b.entries_ : a.entries() == b.entries();
  }

  /// Returns the dots that both cover.
  friend VersionVector meet(const VersionVector& a, const VersionVector& b);

 private:
  /// Up to this size a walk is faster than a binary search.
  static constexpr std::size_t walked_max = 16;

  std::uint64_t search(ActorId actor) const;
  bool has_baseline_of(const VersionVector& other) const {
    return baseline_ == other.baseline_ || (baseline_ && other.baseline_ && baseline_->name == other.baseline_->name);
  }
  /// Returns whether it is cheaper to look up this vector's differences in `other` than to walk all entries of both.
  bool is_brief_for(const VersionVector& other) const;
  std::size_t size_with_baseline() const;
  void advance_with_baseline(Dot dot);
  /// These are for two vectors of which at least one has a baseline.
  bool covers_with_baseline(const VersionVector& other) const;
  void join_with_baseline(const VersionVector& other);
  void drop_with_baseline(const VersionVector& other);

  std::vector<Dot> entries_;
  BaselinePtr baseline_;
};

VersionVector meet(const VersionVector& a, const VersionVector& b);

}  // namespace starling::causal
