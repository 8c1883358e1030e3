#pragma once

#include "gateway/arguments.hpp"
#include "wire/msgpack_packer.hpp"

/// The parameters and results of the atomic.* methods.
namespace starling::gateway {

op::Atomic read_atomic(Arguments& arguments, wire::AtomicOperation::Kind kind);
/// Fails if a put with `queue_ms` cannot wait. Not part of decoding, because HTTP adds the condition and value later.
Result<> check_queueing(const wire::AtomicOperation& operation);

/// Returns the counter after an add. Fails with `invalid` if the add was not applied.
Result<std::int64_t> counter_of(const port::AtomicReply& reply);
/// Packs a result in the shape of its method. An add must have been applied.
void pack_atomic(wire::Packer& packer, const Method& method, const port::AtomicReply& reply,
                 std::string_view other_kind = {});

}  // namespace starling::gateway
