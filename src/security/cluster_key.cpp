#include "security/cluster_key.hpp"

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/kdf.h>

#include <algorithm>

#include "base/ensure.hpp"
#include "security/random.hpp"
#include "security/secret.hpp"
#include "security/x509.hpp"

namespace starling::security {
namespace {

constexpr std::size_t keys_max = 16;  ///< handshakes list them all

bool is_sound_p256(EVP_PKEY* key) {
  std::array<char, 32> curve{};
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(EVP_PKEY_CTX_new_from_pkey(nullptr, key, nullptr));
  return EVP_PKEY_get_group_name(key, curve.data(), curve.size(), nullptr) == 1 &&
         std::string_view(curve.data()) == SN_X9_62_prime256v1 && context && EVP_PKEY_check(context.get()) == 1;
}

bool copy_scalar(const EVP_PKEY* key, std::span<std::uint8_t> into) {
  BIGNUM* scalar = nullptr;
  if (EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_PRIV_KEY, &scalar) != 1) return false;
  const Owned<BIGNUM, BN_clear_free> owned(scalar);
  return BN_bn2binpad(scalar, into.data(), static_cast<int>(into.size())) > 0;
}

/// Pairs a certificate with its key, which it takes out of `keys`.
Result<Authority> make_authority(CertificatePtr certificate, std::vector<KeyPtr>& keys) {
  Authority authority;
  authority.fingerprint = fingerprint_in(X509_get_subject_name(certificate.get()));
  if (authority.fingerprint.empty())
    return fail(ErrorCode::invalid, "holds a certificate that `kvcli security init` did not make; check the path");
  const auto found = std::ranges::find_if(
      keys, [&](const KeyPtr& key) { return X509_check_private_key(certificate.get(), key.get()) == 1; });
  if (found == keys.end())
    return fail(ErrorCode::invalid, "holds the certificate of key " + authority.fingerprint +
                                        " without its private key; copy the whole key file");
  EVP_PKEY* const key = found->get();
  if (!is_sound_p256(key) || fingerprint_of(*key) != authority.fingerprint ||
      X509_verify(certificate.get(), key) != 1 || !copy_scalar(key, authority.secret))
    return fail(ErrorCode::malformed, "key " + authority.fingerprint + " is damaged; copy the file again");
  authority.identity = {std::move(*found), std::move(certificate), {}};
  keys.erase(found);
  return authority;
}

std::string key_file_text(const Identity& identity) {
  return "# Starling cluster key " + fingerprint_of(*identity.key) +
         ". Keep it secret: its holder controls the cluster.\n" + to_pem(*identity.certificate) + to_pem(*identity.key);
}

}  // namespace

Result<ClusterKey> ClusterKey::generate() {
  const OpenSslScope scope;
  const Result<Identity> identity = issue_authority();
  if (!identity) return std::unexpected(identity.error());
  const Result<ClusterKeys> keys = parse_cluster_keys(key_file_text(*identity));
  if (!keys) return std::unexpected(keys.error());
  return keys->front();
}

const std::string& ClusterKey::fingerprint() const { return authority_->fingerprint; }

std::string ClusterKey::ca_pem() const {
  const OpenSslScope scope;
  return to_pem(*authority_->identity.certificate);
}

std::string ClusterKey::file_text() const {
  const OpenSslScope scope;
  return key_file_text(authority_->identity);
}

// HKDF-SHA256 (RFC 5869) from OpenSSL, so that the client library needs no libsodium.
std::string ClusterKey::admin_token() const {
  const OpenSslScope scope;
  constexpr std::string_view purpose = "starling admin token";
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> kdf(EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, nullptr));
  std::array<std::uint8_t, 32> bytes{};
  std::size_t size = bytes.size();
  const auto& secret = authority_->secret;
  ensure(kdf && EVP_PKEY_derive_init(kdf.get()) == 1 && EVP_PKEY_CTX_set_hkdf_md(kdf.get(), EVP_sha256()) == 1 &&
             EVP_PKEY_CTX_set1_hkdf_key(kdf.get(), secret.data(), static_cast<int>(secret.size())) == 1 &&
             EVP_PKEY_CTX_add1_hkdf_info(kdf.get(), reinterpret_cast<const unsigned char*>(purpose.data()),
                                         static_cast<int>(purpose.size())) == 1 &&
             EVP_PKEY_derive(kdf.get(), bytes.data(), &size) == 1,
         "OpenSSL has no HKDF");
  return token_from(bytes);
}

Result<ClusterKeys> parse_cluster_keys(std::string_view text) {
  if (text.contains('\0')) return fail(ErrorCode::invalid, "is binary or UTF-16; save it as UTF-8 text");
  const OpenSslScope scope;
  Result<PemContents> pem = parse_pem(text);
  if (!pem) return std::unexpected(pem.error());
  if (pem->keys.empty() && text.contains("stl_"))
    return fail(ErrorCode::invalid, "is a login file, not a cluster key; clients take it as --login");
  if (pem->certificates.empty() && pem->keys.empty())
    return fail(ErrorCode::invalid, "holds no key; make one with `kvcli security init FILE`");
  if (pem->certificates.size() > keys_max)
    return fail(ErrorCode::invalid, "holds more than " + std::to_string(keys_max) + " keys; remove the retired ones");
  ClusterKeys keys;
  for (CertificatePtr& certificate : pem->certificates) {
    Result<Authority> authority = make_authority(std::move(certificate), pem->keys);
    if (!authority) return std::unexpected(authority.error());
    ClusterKey key(std::make_shared<const Authority>(*std::move(authority)));
    if (!std::ranges::contains(keys, key)) keys.push_back(std::move(key));
  }
  if (!pem->keys.empty())
    return fail(ErrorCode::invalid, "holds a private key without its certificate; copy the whole key file");
  return keys;
}

Result<ClusterKeys> read_cluster_keys(const std::string& source) {
  const Result<std::string> text = read_secret(source);
  Result<ClusterKeys> keys = text ? parse_cluster_keys(*text) : std::unexpected(text.error());
  if (!keys) return fail(keys.error().code, "the cluster key " + source_name(source) + ": " + keys.error().message);
  return keys;
}

std::string ca_pem(const ClusterKeys& keys) {
  std::string text;
  for (const ClusterKey& key : keys) text += key.ca_pem();
  return text;
}

std::string fingerprints(const ClusterKeys& keys) {
  std::string text;
  for (const ClusterKey& key : keys) text.append(text.empty() ? "" : " and ").append(key.fingerprint());
  return text;
}

}  // namespace starling::security
