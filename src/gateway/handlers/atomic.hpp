#pragma once

#include "gateway/handlers/handler.hpp"

/// The parameters and results of the atomic.* methods.
namespace starling::gateway {

/// Returns the counter after an add. Fails with `invalid` if the add was not applied.
Result<std::int64_t> counter_of(const port::AtomicReply& reply);
/// Fails if the result has a collection that the client would take for a string.
Result<> check_types_known(const Call& call, const Outcome& outcome);

}  // namespace starling::gateway
