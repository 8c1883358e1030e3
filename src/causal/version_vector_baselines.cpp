// The operations of version vectors that refer to a baseline. Those with the same one walk only their differences.
#include <algorithm>
#include <iterator>
#include <utility>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "causal/version_vector.hpp"

namespace starling::causal {

namespace {

/// Calls `visit` with each actor of either list, and its entries or null.
void zip_entries(std::span<const Dot> left, std::span<const Dot> right, const auto& visit) {
  for (auto a = left.begin(), b = right.begin(); a != left.end() || b != right.end();) {
    const bool has_left = b == right.end() || (a != left.end() && a->actor <= b->actor);
    const bool has_right = a == left.end() || (b != right.end() && b->actor <= a->actor);
    const ActorId actor = has_left ? a->actor : b->actor;
    visit(actor, has_left ? &*a++ : nullptr, has_right ? &*b++ : nullptr);
  }
}

}  // namespace

VersionVector::VersionVector(BaselinePtr baseline, std::vector<Dot> differences)
    : entries_(std::move(differences)), baseline_(std::move(baseline)) {
  ensure(baseline_ != nullptr, "differences need a baseline");
  ensure(std::ranges::adjacent_find(entries_, std::greater_equal(), &Dot::actor) == entries_.end(),
         "differences are sorted by actor");
}

std::vector<Dot> VersionVector::entries() const {
  if (!baseline_) return entries_;
  std::vector<Dot> all;
  all.reserve(baseline_->entries.size() + entries_.size());
  zip_entries(entries_, baseline_->entries, [&](ActorId, const Dot* own, const Dot* shared) {
    if (const Dot entry = own != nullptr ? *own : *shared; entry.n != 0) all.push_back(entry);
  });
  return all;
}

std::size_t VersionVector::size_with_baseline() const {
  std::size_t size = baseline_->entries.size();
  for (const Dot entry : entries_) {
    if (entry.n == 0)
      --size;
    else if ((*baseline_)[entry.actor] == 0)
      ++size;
  }
  return size;
}

void VersionVector::rebase(const BaselinePtr& baseline) {
  if (!baseline || entries_.empty() || (baseline_ && baseline_->name == baseline->name)) return;
  if (!baseline_ && 2 * entries_.size() < baseline->entries.size()) return;  // it lacks more than it has
  std::vector<Dot> differences;
  zip_entries(entries(), baseline->entries, [&](ActorId actor, const Dot* own, const Dot* shared) {
    const Dot entry{actor, own != nullptr ? own->n : 0};
    if (shared != nullptr && entry.n < shared->n && planted(Bug::lower_entry_omitted)) return;
    if (shared == nullptr || entry != *shared) differences.push_back(entry);
  });
  const std::size_t name_entries = baseline_ ? 0 : 1;  // a name takes about as much space as an entry
  if (differences.size() + name_entries < entries_.size()) *this = VersionVector(baseline, std::move(differences));
}

std::vector<Dot> VersionVector::above(const VersionVector& other) const {
  std::vector<Dot> higher;
  if (has_baseline_of(other)) {
    zip_entries(entries_, other.entries_, [&](ActorId actor, const Dot* own, const Dot* theirs) {
      const std::uint64_t shared = baseline_ ? (*baseline_)[actor] : 0, n = own != nullptr ? own->n : shared;
      if (n > (theirs != nullptr ? theirs->n : shared)) higher.push_back({actor, n});
    });
  } else if (is_brief_for(other)) {
    std::ranges::copy_if(entries_, std::back_inserter(higher), [&](Dot own) { return !other.covers(own); });
  } else {
    higher = VersionVector(entries()).above(VersionVector(other.entries()));
  }
  return higher;
}

VersionVector meet(const VersionVector& a, const VersionVector& b) {
  VersionVector both;
  if (a.has_baseline_of(b)) {
    both.baseline_ = a.baseline_;
    zip_entries(a.entries_, b.entries_, [&](ActorId actor, const Dot* of_a, const Dot* of_b) {
      const std::uint64_t shared = a.baseline_ ? (*a.baseline_)[actor] : 0;
      const std::uint64_t n = std::min(of_a != nullptr ? of_a->n : shared, of_b != nullptr ? of_b->n : shared);
      if (n != shared) both.entries_.push_back({actor, n});
    });
  } else {
    both = meet(VersionVector(a.entries()), VersionVector(b.entries()));
    both.rebase(a.baseline_);
    both.rebase(b.baseline_);
  }
  return both;
}

bool VersionVector::is_brief_for(const VersionVector& other) const {
  constexpr std::size_t lookups_max = 32;
  return (!baseline_ || has_baseline_of(other)) && entries_.size() <= lookups_max;
}

void VersionVector::advance_with_baseline(Dot dot) {
  const auto entry = std::ranges::lower_bound(entries_, dot.actor, {}, &Dot::actor);
  if (entry == entries_.end() || entry->actor != dot.actor) {
    if (dot.n > (*baseline_)[dot.actor]) entries_.insert(entry, dot);
  } else if (dot.n > entry->n) {
    entry->n = dot.n;
    if (dot.n == (*baseline_)[dot.actor]) entries_.erase(entry);
  }
}

bool VersionVector::covers_with_baseline(const VersionVector& other) const {
  if (!other.is_brief_for(*this)) return VersionVector(entries()).covers(VersionVector(other.entries()));
  return std::ranges::all_of(other.entries_, [this](Dot theirs) { return covers(theirs); }) &&
         (!other.baseline_ || std::ranges::all_of(entries_, [&](Dot own) { return own.n >= other[own.actor]; }));
}

void VersionVector::join_with_baseline(const VersionVector& other) {
  if (other.is_brief_for(*this)) {
    // Where this vector is below the baseline, the other one may have no entry, and still be higher.
    for (std::size_t at = other.baseline_ ? entries_.size() : 0; at-- > 0;)
      advance({entries_[at].actor, other[entries_[at].actor]});
    for (const Dot theirs : other.entries_) advance(theirs);
  } else if (!baseline_ && is_brief_for(other)) {
    for (const VersionVector before = std::exchange(*this, other); const Dot own : before.entries_) advance(own);
  } else {
    VersionVector joined(entries());
    joined.join(VersionVector(other.entries()));
    joined.rebase(baseline_);
    joined.rebase(other.baseline_);
    *this = std::move(joined);
  }
}

void VersionVector::drop_with_baseline(const VersionVector& other) {
  if (!baseline_ && is_brief_for(other)) {
    std::erase_if(entries_, [&](Dot own) { return other.covers(own); });
    return;
  }
  VersionVector rest(above(other));
  if (rest.entries_.size() <= entries_.size() + 1) *this = std::move(rest);
}

}  // namespace starling::causal
