#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "base/bytes.hpp"
#include "base/hash.hpp"

/// Authenticated encryption (libsodium's secretbox) under a key that is derived from a secret.
namespace starling {

/// A box is so much larger than its content.
inline constexpr std::size_t box_overhead = 40;

/// Returns nonce and ciphertext. `random` draws the nonce, and must not repeat.
Bytes encrypt_with(const Secret& secret, BytesView plain, const std::function<std::uint64_t()>& random);
/// Returns nothing for bytes that encrypt_with() did not make with this secret.
std::optional<Bytes> decrypt_with(const Secret& secret, BytesView box);

}  // namespace starling
