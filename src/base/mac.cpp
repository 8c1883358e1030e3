#include <sodium/crypto_generichash_blake2b.h>
#include <sodium/crypto_shorthash_siphash24.h>
#include <sodium/utils.h>

#include "base/hash.hpp"

namespace starling {

Mac mac_of(const Secret& secret, BytesView bytes) {
  Mac mac{};
  static_assert(sizeof(Mac) == crypto_shorthash_siphashx24_BYTES);
  static_assert(sizeof(Secret) == crypto_shorthash_siphashx24_KEYBYTES);
  crypto_shorthash_siphashx24(mac.data(), reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                              secret.data());
  return mac;
}

TokenHash hash_token(BytesView token) {
  TokenHash hash{};
  crypto_generichash_blake2b(hash.data(), hash.size(), reinterpret_cast<const unsigned char*>(token.data()),
                             token.size(), nullptr, 0);
  return hash;
}

bool same_secret(std::span<const std::uint8_t> a, std::span<const std::uint8_t> b) {
  return a.size() == b.size() && sodium_memcmp(a.data(), b.data(), a.size()) == 0;
}

}  // namespace starling
