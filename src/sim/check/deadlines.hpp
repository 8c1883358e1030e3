#pragma once

#include "sim/check/key_history.hpp"

/// A deadline is an interval: from the start of a put or touch plus its TTL, to its acknowledgement plus its TTL.
namespace starling::sim {

/// Returns whether the read must not show the put any more.
bool has_expired(const KeyHistory& key, OpId put, const Op& read, Exemptions allowed);
/// Returns whether the read need not show the put any more.
bool may_have_expired(const KeyHistory& key, OpId put, const Op& read, Exemptions allowed);
/// Returns whether one of several sites may have removed the expired `put` before it knew of the write `other`.
bool may_expire_without(const KeyHistory& key, OpId put, OpId other, const Op& read, Exemptions allowed);

}  // namespace starling::sim
