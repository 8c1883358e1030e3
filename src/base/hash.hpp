#pragma once

#include <array>
#include <bit>
#include <concepts>
#include <cstdint>
#include <span>

#include "base/byte_stream.hpp"
#include "base/bytes.hpp"

namespace starling {

/// XXH3, 64 bits. Fast and well spread, no defence against an adversary who chooses the input.
std::uint64_t hash64(BytesView bytes);
/// Hashes integers as eight bytes each, low ones first.
std::uint64_t hash_words(std::unsigned_integral auto... words) {
  const auto bytes = std::bit_cast<std::array<char, 8 * sizeof...(words)>>(std::array{little_endian(words)...});
  return hash64({bytes.data(), bytes.size()});
}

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
