#pragma once

#include "membership/members.hpp"

/// Rules for second-hand reports about members.
namespace starling::membership {

/// Downgrades the reported death of a live member to a suspicion, since the reporter may have been partitioned. Adds no
/// accuser, because the report is not a probe.
wire::MemberUpdate discount_rumour(wire::MemberUpdate said, const Members& members);

/// Returns whether `said` declares dead a member that we suspect in the same generation and incarnation. The reporter
/// already waited for a refutation, so the minimum suspicion timeout suffices.
bool is_verdict_on_suspect(const wire::MemberUpdate& said, const Members& members);

}  // namespace starling::membership
