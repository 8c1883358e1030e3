#include <sodium/crypto_kdf.h>

#include "base/ensure.hpp"
#include "security/cluster_key.hpp"
#include "security/x509.hpp"

namespace starling::security {

std::array<std::uint8_t, 32> ClusterKey::gossip_key() const {
  static_assert(sizeof authority_->secret == crypto_kdf_KEYBYTES);
  std::array<std::uint8_t, 32> key{};
  const int status = crypto_kdf_derive_from_key(key.data(), key.size(), 1, "stgossip", authority_->secret.data());
  ensure(status == 0, "libsodium cannot derive a key");
  return key;
}

}  // namespace starling::security
