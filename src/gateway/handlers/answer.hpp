#pragma once

#include <cstdint>
#include <span>

#include "base/error.hpp"
#include "base/ids.hpp"
#include "format/msgpack_packer.hpp"
#include "gateway/operation/operation.hpp"
#include "port/client.hpp"

namespace starling::gateway {

/// "NOT_FOUND key not found", or {code, name, message, retryable, acked} for who asked for maps.
void pack_error(wire::Packer& packer, ErrorShape shape, const Error& error, std::span<const NodeId> acked = {},
                std::span<const port::TraceStep> trace = {});

/// The last two items of a response, `error, result`: one of them nil. Also one item of a batch.
void pack_outcome(wire::Packer& packer, ErrorShape shape, const Call& call, const Outcome& reply);
/// Packs only the result, of a reply that has one.
void pack_result(wire::Packer& packer, const Call& call, const Outcome& reply);

}  // namespace starling::gateway
