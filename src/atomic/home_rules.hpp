#pragma once

#include <cstdint>

#include "atomic/operations.hpp"
#include "format/key.hpp"
#include "ring/ring.hpp"

/// The rules for a register of linked sites: clients write it at its home, and a link copies it to the other sites.
///
/// A change of the homes gives all partitions a new version. A majority therefore accepts a proposal only under the
/// homes with which its proposer has checked it.
namespace starling::atomic {

/// Returns whether the cluster's clients may write the key.
inline bool is_at_home(const ring::Key& key, const ring::Ring& ring) {
  const ring::Homes& homes = ring.policy().sites.homes;
  return !homes.is_shared() || homes.of(key.bucket()).is_open_at(ring.cluster());
}

/// Returns whether the key's home is another site. A copy is hidden from its deadline on, but only its home removes it:
/// the clocks here may be wrong.
bool is_copy(const ring::Key& key, const ring::Ring& ring);

/// Returns whether the homes let this site run the operation.
bool home_allows(const ring::Key& key, const Operation& operation, const ring::Ring& ring);
/// Returns the refusal of an operation that they do not allow.
Error not_home(const ring::Key& key, const ring::Ring& ring);
/// Returns the refusal of a write at a home that is being moved.
Error home_is_moving(const ring::Key& key);

/// Returns a version that exceeds those of the key's former homes, or 0 if it has had none.
std::uint64_t version_above_former_homes(const ring::Key& key, const ring::Ring& ring, const ClusterTime& time);
/// Returns how far that version is ahead of the clock, at most. `now` is zero if the time is unknown.
std::uint64_t version_lead_ms(const ring::Ring& ring, WallTime now);

/// Returns whether another puller may have stored a later state than this copy, which was requested `age_ms` ago.
/// `time.latest` must be known.
bool may_be_overtaken(const Register& state, const Operation& copy, std::uint64_t age_ms, const ClusterTime& time);

}  // namespace starling::atomic
