#pragma once

#include "base/error.hpp"
#include "base/error_table.hpp"
#include "format/msgpack_reader.hpp"
#include "starling/result.hpp"

namespace starling::client {

/// The error of an answer, in either form that the protocol has: the string "NOT_FOUND key not
/// found", or the map {code, name, message, retryable, acked} that we ask for in our hello.
api::Error decode_error(wire::Reader error);
/// Decodes the map form, and keeps the codes that the public API lacks.
Error decode_node_error(wire::Reader error);

/// The table's row for a code of the public API.
ErrorMeaning meaning_of(api::ErrorCode code);

/// An expected failure of our own rooms, as the public API tells it.
api::Error to_api(const Error& error);

[[nodiscard]] inline std::unexpected<api::Error> refuse(api::ErrorCode code, std::string message) {
  return std::unexpected(api::Error{code, api::Outcome::refused, std::move(message), {}});
}

}  // namespace starling::client
