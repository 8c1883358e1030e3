#pragma once

#include <openssl/evp.h>
#include <openssl/x509.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.hpp"
#include "base/ids.hpp"
#include "security/openssl.hpp"

/// Reads and issues certificates. Internal to this module; callers hold an OpenSslScope.
namespace starling::security {

using KeyPtr = Owned<EVP_PKEY, EVP_PKEY_free>;
using CertificatePtr = Owned<X509, X509_free>;

/// A certificate with its private key.
struct Identity {
  KeyPtr key;
  CertificatePtr certificate;
  std::vector<CertificatePtr> intermediates;
};

/// The contents of a ClusterKey.
struct Authority {
  Identity identity;
  std::string fingerprint;
  std::array<std::uint8_t, 32> secret{};  ///< the private scalar, from which other secrets are derived
};

struct PemContents {
  std::vector<CertificatePtr> certificates;
  std::vector<KeyPtr> keys;
};

/// Returns the certificates and private keys in `text`. Ignores other blocks, and text between blocks.
Result<PemContents> parse_pem(std::string_view text);
std::string to_pem(const X509& certificate);
std::string to_pem(const EVP_PKEY& key);

/// Returns a new self-signed authority.
Result<Identity> issue_authority();
/// Returns the authority's key and subject, signed again with name constraints in OpenSSL's notation.
Result<Identity> issue_constrained(const Authority& authority, const std::string& constraints);
/// Returns a certificate that proves `node` to its peers, and is valid for no host name.
Result<Identity> issue_for_peer(const Authority& authority, NodeId node);
/// Returns a server certificate for the cluster's fixed name, loopback and `hosts`. It proves no node id.
Result<Identity> issue_for_client_port(const Authority& authority, std::span<const std::string> hosts);

/// Returns the fingerprint of a public key.
std::string fingerprint_of(const EVP_PKEY& key);
/// Returns the fingerprint in an authority's name, or "" if the name is not a cluster key's.
std::string fingerprint_in(const X509_NAME* name);
/// Returns the node id that a peer's certificate claims.
std::optional<NodeId> node_in(const X509& certificate);
/// Returns the name in RFC 2253 form, in printable ASCII.
std::string describe_name(const X509_NAME* name);
/// Returns the SHA-256 of a certificate's public key, in hex.
std::string key_digest_of(const X509& certificate);
/// Returns the well-formed names and addresses among a certificate's alternative names.
std::vector<std::string> hosts_in(const X509& certificate);
bool lists_host(X509* certificate, const std::string& host);
std::string_view bytes_in(const ASN1_STRING* value);
std::chrono::sys_seconds time_in(const ASN1_TIME* time);

}  // namespace starling::security
