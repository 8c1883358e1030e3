#pragma once

#include <openssl/ssl.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "security/tls.hpp"
#include "security/x509.hpp"

/// What contexts and sessions share. Internal to this module.
namespace starling::security {

/// The limit for a handshake record or message that a node receives. Post-quantum ClientHellos take about 2 KiB.
inline constexpr std::size_t handshake_bytes_max = 8 * 1024;

/// The contents of a TlsContext.
struct TlsSettings {
  enum class Role : std::uint8_t { peer, client_port, client };

  Role role{};
  Owned<SSL_CTX, SSL_CTX_free> context;
  std::vector<std::string> fingerprints;  ///< the cluster keys that this side has or trusts
  std::vector<Identity> identities;       ///< a node's certificate under each of them
  std::shared_ptr<const Identity> own;    ///< the operator's certificate, if any
};

/// A handshake's findings, filled in by OpenSSL's callbacks. It is the app data of its SSL object.
struct Handshake {
  std::shared_ptr<const TlsSettings> settings;
  std::vector<std::string> hosts;  ///< the server's certificate must list one of them
  std::string presented;           ///< the cluster key behind this side's certificate
  std::string verified;            ///< the cluster key behind the other side's certificate
  std::string foreign;             ///< the cluster keys that the other side accepts, if this side has none of them
  std::optional<NodeId> peer;
  std::string refusal;  ///< why this side refused the other's certificate
};

/// Chooses this node's certificate. For SSL_CTX_set_cert_cb().
int choose_certificate(SSL* ssl, void*);
/// Verifies the other side's certificate. For SSL_CTX_set_cert_verify_callback().
int verify_certificate(X509_STORE_CTX* store, void*);

/// Returns the cause of the failure that OpenSSL has just reported.
Error explain_failure(const Handshake& handshake);
/// Returns the error for another side that sends something other than TLS.
Error explain_plaintext(const TlsSettings& settings, bool accepting);

}  // namespace starling::security
