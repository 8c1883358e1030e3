#pragma once

#include <cstdint>
#include <span>
#include <string>

namespace starling::security {

/// Fills `bytes` from the kernel's generator. Aborts if there is none.
void fill_random(std::span<std::uint8_t> bytes);

/// Returns a new login token: "stl_" and 32 random bytes in base64url.
std::string generate_token();
/// Returns the token that encodes `bytes`.
std::string token_from(std::span<const std::uint8_t, 32> bytes);

}  // namespace starling::security
