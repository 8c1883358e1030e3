#pragma once

#include <cstdint>

#include "base/random.hpp"
#include "base/time.hpp"
#include "protocol/method.hpp"
#include "starling/result.hpp"

namespace starling::client {

/// Returns whether the error may pass: later, at another node, or by repeating a write that may have happened.
bool is_outage(const api::Error& error);

/// Whether another attempt may bring what this one did not. `sent`: the failed attempt reached a
/// socket (else nobody can have seen it).
bool worth_repeating(protocol::Effect effect, const api::Error& error, bool sent);

/// Returns whether a retry after this error counts against the client's budget.
bool may_be_overload(api::ErrorCode code);

/// How long to wait before attempt number `attempts` + 1: nothing after the first failure by a lost
/// connection (another node is asked), else growing, with jitter, so that a crowd of clients does
/// not come back in step. It is at least the time that the node has asked for.
Duration pause_before_retry(const api::Error& error, std::uint32_t attempts, Random& random);

/// What the caller is told at the end: a write that was in doubt once stays in doubt, whatever a
/// later attempt was told.
api::Error final_error(api::Error last, bool was_in_doubt);

}  // namespace starling::client
