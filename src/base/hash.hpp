#pragma once

#include <array>
#include <cstdint>
#include <span>

#include "base/bytes.hpp"

namespace starling {

/// XXH3, 64 bits. Fast and well spread, no defence against an adversary who chooses the input.
std::uint64_t hash64(BytesView bytes);

/// What members of one cluster share and nobody else knows. Random at init.
using Secret = std::array<std::uint8_t, 16>;
using Mac = std::array<std::uint8_t, 16>;

/// SipHash-2-4 with a 128-bit tag (Aumasson, Bernstein 2012): a keyed hash that cannot be forged
/// without the secret.
Mac mac_of(const Secret& secret, BytesView bytes);

using TokenHash = std::array<std::uint8_t, 32>;

/// Returns the BLAKE2b-256 hash of a login token's text. Nodes store only hashes.
TokenHash hash_token(BytesView token);
/// Compares in constant time.
bool same_secret(std::span<const std::uint8_t> a, std::span<const std::uint8_t> b);

}  // namespace starling
