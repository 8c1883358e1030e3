#pragma once

#include <cstdint>
#include <functional>

#include "base/hash.hpp"
#include "base/random.hpp"

namespace starling::port {

/// Returns a new secret at each call. The driver supplies it: a node's Random also yields public ids, which reveal its
/// state.
using SecretSource = std::function<Secret()>;

/// Returns a predictable source, for simulations and tests only.
inline SecretSource seeded_secrets(std::uint64_t seed) {
  return [random = Random(seed)]() mutable {
    Secret secret{};
    for (std::uint8_t& byte : secret) byte = static_cast<std::uint8_t>(random.next());
    return secret;
  };
}

}  // namespace starling::port
