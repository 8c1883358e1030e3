#pragma once

#include <cstdint>

#include "base/bytes.hpp"
#include "base/hash.hpp"

namespace starling {

/// The request ids that a client makes for one write each, and repeats with the same context and value only. Others
/// may name whatever their clients say. 52 bits are left for chance.
constexpr std::uint64_t single_write = std::uint64_t{0xabc} << 52;
constexpr bool names_single_write(std::uint64_t request) { return request >> 52 == single_write >> 52; }

/// Begins the textual id "starling-session:NAME:NUMBER" of an atomic write (wire::AtomicOperation::session).
constexpr BytesView session_id_prefix = "starling-session:";

/// What a client says in words is never taken for one of these, nor for none, which is 0.
inline std::uint64_t request_of_words(BytesView words) {
  const std::uint64_t request = hash64(words);
  return request == 0 || names_single_write(request) ? ~request : request;
}

}  // namespace starling
