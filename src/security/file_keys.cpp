#include "security/file_keys.hpp"

#include <sodium/core.h>
#include <sodium/crypto_scalarmult_curve25519.h>

#include <algorithm>
#include <array>

#include "base/base64.hpp"
#include "base/ensure.hpp"
#include "base/hash.hpp"
#include "security/random.hpp"

namespace starling::security {
namespace {

using CurveKey = std::array<std::uint8_t, crypto_scalarmult_curve25519_BYTES>;

const unsigned char* curve_key(BytesView key) {
  ensure(sodium_init() >= 0, "libsodium cannot be initialised");
  ensure(key.size() == sizeof(CurveKey), "a key has 32 bytes");
  return reinterpret_cast<const unsigned char*>(key.data());
}

}  // namespace

Fingerprints FileKeys::fingerprints() const {
  Fingerprints all;
  for (const Bytes& key : public_keys) all.insert(fingerprint_of_key(key));
  for (const Bytes& key : private_keys) all.insert(fingerprint_of_key(public_key_of(key)));
  return all;
}

bool FileKeys::match(const Fingerprints& recipients) const {
  if (!decrypts()) return fingerprints() == recipients;
  return std::ranges::any_of(fingerprints(), [&](const std::string& ours) { return recipients.contains(ours); });
}

Bytes generate_private_key() {
  CurveKey key{};
  fill_random(key);
  return {key.begin(), key.end()};
}

Bytes public_key_of(BytesView private_key) {
  CurveKey key{};
  crypto_scalarmult_curve25519_base(key.data(), curve_key(private_key));
  return {key.begin(), key.end()};
}

std::string fingerprint_of_key(BytesView public_key) {
  constexpr std::string_view digits = "0123456789abcdef";
  const TokenHash hash = hash_token(public_key);
  std::string text;
  for (const std::uint8_t byte : std::span(hash).first(8)) text += {digits[byte / 16U], digits[byte % 16U]};
  return text;
}

std::string describe_encryption(const Fingerprints& recipients) {
  std::string text;
  for (const std::string& recipient : recipients) text += (text.empty() ? "encrypted to key " : ", ") + recipient;
  return text.empty() ? "not encrypted" : text;
}

std::string format_file_key(std::string_view prefix, BytesView key) {
  const TokenHash checksum = hash_token(Bytes(prefix).append(key));
  return std::string(prefix) + to_base64(Bytes(key) + Bytes(checksum.begin(), checksum.begin() + 4));
}

std::optional<Bytes> parse_file_key(std::string_view prefix, std::string_view text) {
  if (!text.starts_with(prefix)) return std::nullopt;
  Bytes key = from_base64(text.substr(prefix.size())).value_or("");
  key.resize(sizeof(CurveKey));
  // The multiplication fails for a point of low order, to which nothing can be encrypted.
  CurveKey product{};
  if (format_file_key(prefix, key) != text ||
      crypto_scalarmult_curve25519(product.data(), curve_key(key), curve_key(key)) != 0)
    return std::nullopt;
  return key;
}

}  // namespace starling::security
