#pragma once

#include "base/error.hpp"
#include "ring/ring.hpp"

namespace starling::ring {

/// The rings through which an assignment becomes the next, each decided before the one after it is proposed:
///
///     settled(A) → read_old(A, B) → read_new(A, B) → settled(B)
///          ↑______________| abort
///
/// Each gets the next epoch, and gives it as a version to the partitions that move. When it may be
/// proposed is topology's affair; here is only what it says. Cassandra CEP-21 has the same stages.

/// From a settled ring. `members`: all of the present ones, those that are to lose all as `leaving`;
/// and those that are new as `joining`. Where nothing moves the new ring is settled at once, without
/// the leaving ones that own nothing. `invalid` for other members, a number of partitions that
/// changes, and what Ring::make() refuses. `replicas`, unless 0, is the new N.
Result<Ring> begin_change(const Ring& settled, std::vector<Member> members, const Assignment& next,
                          std::uint32_t replicas = 0);
/// From read_old, once every newcomer holds what it is going to own.
Ring read_from_new(const Ring& changing);
/// From read_new, once no read of the old lists can succeed any more. A leaving node that owns nothing is no
/// member then.
Ring settle(const Ring& changing);
/// From read_old: back to where it began. Those who were joining are no members then, and nobody is leaving.
/// A changing N is the former one again; lists that have followed it part of the way return by further changes.
/// If neither members nor N were changing, the slices are dropped, or a regrouping would begin again at once.
Ring abort_change(const Ring& changing);

/// Returns the next ring, with this policy. It may follow in any stage. Nothing else changes, except that other homes
/// give all partitions a new version, which fences the rounds on atomic keys that began before.
Ring with_policy(const Ring& ring, Policy policy);
/// Returns the next ring, which admits a member's new incarnation. Its partitions get a new version, which ends every
/// round that the former one took part in. It may follow in any stage.
Ring with_incarnation(const Ring& ring, NodeId member, std::uint64_t incarnation);

/// Returns the next ring, which fences a member or lets it return. Its partitions get a new version, so no request
/// spans either step. It may follow in any stage.
Ring with_fence(const Ring& ring, NodeId member, bool fenced);
/// Returns whether the ring is settled and upgraded, and the member's partitions keep an unfenced majority without it.
bool can_exclude(const Ring& ring, NodeId member);
/// Returns the next ring, which excludes all fenced members; nothing if one of them cannot be excluded.
std::optional<Ring> with_exclusions(const Ring& ring);
/// Returns whether two rings differ at most in their epochs and policies.
bool same_placement(const Ring& a, const Ring& b);

/// Whether `next` may follow `ring`, as one of the above.
bool may_follow(const Ring& ring, const Ring& next);

}  // namespace starling::ring
