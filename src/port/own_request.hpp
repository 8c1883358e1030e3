#pragma once

#include "port/event.hpp"

namespace starling::port {

/// Marks the tokens of internal requests. Client tokens never grow this large.
inline constexpr std::uint64_t own_request_bit = std::uint64_t{1} << 63;

inline bool is_own_request(ClientToken token) { return (token.value & own_request_bit) != 0; }

/// The first token of the internal requests that the core itself makes. Their answers never reach a driver.
inline constexpr std::uint64_t first_core_token = own_request_bit | own_request_bit >> 1;

}  // namespace starling::port
