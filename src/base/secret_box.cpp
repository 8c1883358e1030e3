#include "base/secret_box.hpp"

#include <sodium/crypto_secretbox.h>

namespace starling {

namespace {

constexpr std::size_t box_nonce_bytes = crypto_secretbox_NONCEBYTES;
static_assert(box_overhead == box_nonce_bytes + crypto_secretbox_MACBYTES);

TokenHash box_key_of(const Secret& secret) {
  static_assert(sizeof(TokenHash) == crypto_secretbox_KEYBYTES);
  return hash_token("secret box " + Bytes(secret.begin(), secret.end()));
}

}  // namespace

Bytes encrypt_with(const Secret& secret, BytesView plain, const std::function<std::uint64_t()>& random) {
  Bytes box;
  while (box.size() < box_nonce_bytes) {
    const std::uint64_t word = random();
    box.append(reinterpret_cast<const char*>(&word), sizeof word);
  }
  box.resize(box_overhead + plain.size());
  auto* nonce = reinterpret_cast<unsigned char*>(box.data());
  crypto_secretbox_easy(nonce + box_nonce_bytes, reinterpret_cast<const unsigned char*>(plain.data()), plain.size(),
                        nonce, box_key_of(secret).data());
  return box;
}

std::optional<Bytes> decrypt_with(const Secret& secret, BytesView box) {
  if (box.size() < box_overhead) return std::nullopt;
  Bytes plain(box.size() - box_overhead, '\0');
  const auto* nonce = reinterpret_cast<const unsigned char*>(box.data());
  if (crypto_secretbox_open_easy(reinterpret_cast<unsigned char*>(plain.data()), nonce + box_nonce_bytes,
                                 box.size() - box_nonce_bytes, nonce, box_key_of(secret).data()) != 0)
    return std::nullopt;
  return plain;
}

}  // namespace starling
