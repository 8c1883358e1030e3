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
  /// A node's certificates under each of them. The first that lists the SNI is served, or else the last.
  std::vector<std::vector<Identity>> identities;
  std::shared_ptr<const Identity> own;          ///< the operator's certificate, if any
  std::vector<std::string> client_authorities;  ///< key_digest_of() each
};

/// The verdict on a certificate that a client has sent.
struct ClientCertificate {
  /// See TlsSession::certified_user().
  Result<std::string> user_at(const TlsSettings& current, std::chrono::sys_seconds now) const;

  std::string subject, user;
  std::string fault;      ///< empty if it was valid
  std::string authority;  ///< key_digest_of() the trusted end of its chain
  std::chrono::sys_seconds expires = std::chrono::sys_seconds::max();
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
  std::optional<ClientCertificate> client;
};

Handshake& handshake_of(const SSL* ssl);
Handshake& handshake_of(const X509_STORE_CTX* store);

/// Makes a client port ask for certificates of these authorities. Errors read well after the file's name and a colon.
Result<> request_client_certificates(TlsSettings& settings, std::string_view authorities_pem);

/// Chooses this node's certificate. For SSL_CTX_set_cert_cb().
int choose_certificate(SSL* ssl, void*);
/// Verifies the other side's certificate. For SSL_CTX_set_cert_verify_callback().
int verify_certificate(X509_STORE_CTX* store, void*);

/// Returns the cause of the failure that OpenSSL has just reported.
Error explain_failure(const Handshake& handshake);
/// Returns the error for another side that sends something other than TLS.
Error explain_plaintext(const TlsSettings& settings, bool accepting);

}  // namespace starling::security
