#pragma once

#include <cstdint>
#include <string_view>

#include "client/request.hpp"
#include "starling/atomic.hpp"
#include "wire/msgpack_reader.hpp"

/// The parameters and results of the `atomic.*` methods.
namespace starling::client {

/// Packs a get or a delete.
Bytes pack_atomic(std::string_view key, const api::AtomicOptions& options, const RequestTerms& terms);
/// Packs a put.
Bytes pack_atomic(std::string_view key, std::string_view value, const api::AtomicOptions& options,
                  const RequestTerms& terms);
/// Packs an add, or a watch with its version.
Bytes pack_atomic(std::string_view key, std::int64_t amount, const api::AtomicOptions& options,
                  const RequestTerms& terms);
/// Returns the parameters of a request with one more option.
Bytes append_option(Bytes params, std::string_view name, std::chrono::milliseconds time);
Bytes append_option(Bytes params, std::string_view name, std::string_view text);

api::Result<api::AtomicValue> decode_atomic_value(wire::Reader result);
api::Result<api::AtomicWritten> decode_atomic_written(wire::Reader result);
api::Result<api::AtomicCount> decode_atomic_count(wire::Reader result);
api::Result<api::AtomicPage> decode_atomic_page(wire::Reader result);

}  // namespace starling::client
