#pragma once

#include "gateway/handlers/handler.hpp"

/// The parameters and results of the atomic.* methods.
namespace starling::gateway {

/// Returns the counter after an add. Fails with `invalid` if the add was not applied.
Result<std::int64_t> counter_of(const port::AtomicReply& reply);
/// Packs a result in the shape of its method. An add must have been applied.
void pack_atomic(wire::Packer& packer, const Call& call, const port::AtomicReply& reply);

}  // namespace starling::gateway
