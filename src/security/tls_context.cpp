#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "security/hosts.hpp"
#include "security/tls.hpp"
#include "security/tls_settings.hpp"

namespace starling::security {
namespace {

using Role = TlsSettings::Role;

std::unexpected<Error> setup_failed() {
  return fail(ErrorCode::unsupported, "OpenSSL cannot set up TLS 1.3: " + openssl_reason());
}

/// Returns the settings common to all roles, or null.
std::shared_ptr<TlsSettings> new_settings(Role role) {
  auto settings = std::make_shared<TlsSettings>();
  settings->role = role;
  settings->context.reset(SSL_CTX_new(TLS_method()));
  SSL_CTX* const context = settings->context.get();
  if (context == nullptr || SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) != 1 ||
      SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256") !=
          1)
    return nullptr;
  SSL_CTX_set_options(context, SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA | SSL_OP_NO_TICKET);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  // Without tickets there is no resumption and no early data.
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  if (role != Role::client) {
    SSL_CTX_set_cert_cb(context, choose_certificate, nullptr);
    SSL_CTX_set_max_cert_list(context, handshake_bytes_max);
  }
  if (role != Role::client_port) {
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    SSL_CTX_set_cert_verify_callback(context, verify_certificate, nullptr);
  }
  return settings;
}

/// Trusts an authority. A cluster key is also announced in handshakes, so that the other side can choose.
bool trust(TlsSettings& settings, X509* authority) {
  if (X509_STORE_add_cert(SSL_CTX_get_cert_store(settings.context.get()), authority) != 1) return false;
  std::string fingerprint = fingerprint_in(X509_get_subject_name(authority));
  if (fingerprint.empty()) return true;
  settings.fingerprints.push_back(std::move(fingerprint));
  return SSL_CTX_add1_to_CA_list(settings.context.get(), authority) == 1;
}

/// Returns a client port's certificates. One name outside an authority's constraints invalidates a whole certificate,
/// so each name has its own. The last lists all hosts, for clients without SNI.
Result<std::vector<Identity>> issue_per_host(const Authority& authority, std::span<const std::string> hosts) {
  std::vector<std::span<const std::string>> groups{hosts.first(0)};
  for (const bool wildcard : {false, true})
    for (const std::string& host : hosts)
      if (host.contains('*') == wildcard && !is_ip_address(host)) groups.emplace_back(&host, 1);
  if (!hosts.empty()) groups.push_back(hosts);
  std::vector<Identity> identities;
  for (const auto group : groups) {
    Result<Identity> identity = issue_for_client_port(authority, group);
    if (!identity) return std::unexpected(identity.error());
    identities.push_back(*std::move(identity));
  }
  return identities;
}

/// Makes `context` present the identity. Fails if a handshake could not, for example because its key is too short.
Result<> use_identity(SSL_CTX* context, const Identity& identity) {
  const auto add = [&](const CertificatePtr& next) { return SSL_CTX_add1_chain_cert(context, next.get()) == 1; };
  if (SSL_CTX_use_cert_and_key(context, identity.certificate.get(), identity.key.get(), nullptr, 1) != 1 ||
      !std::ranges::all_of(identity.intermediates, add))
    return fail(ErrorCode::invalid, "OpenSSL refuses the certificate: " + openssl_reason());
  return {};
}

}  // namespace

Result<OperatorCertificate> OperatorCertificate::parse(std::string_view chain_pem, std::string_view private_key_pem) {
  const OpenSslScope scope;
  Result<PemContents> chain = parse_pem(chain_pem);
  if (!chain) return fail(chain.error().code, "in the certificate file, " + chain.error().message);
  Result<PemContents> key = parse_pem(private_key_pem);
  if (!key) return fail(key.error().code, "in the private key file, " + key.error().message);
  if (chain->certificates.empty()) return fail(ErrorCode::invalid, "the certificate file holds no PEM certificate");
  if (key->keys.empty()) return fail(ErrorCode::invalid, "the private key file holds no PEM private key");
  Identity identity{std::move(key->keys.front()), std::move(chain->certificates.front()), {}};
  chain->certificates.erase(chain->certificates.begin());
  identity.intermediates = std::move(chain->certificates);
  if (X509_check_private_key(identity.certificate.get(), identity.key.get()) != 1)
    return fail(ErrorCode::invalid,
                "the private key does not belong to the first certificate; put the holder's certificate before its "
                "issuers, and name its key");
  const auto trial = new_settings(Role::client_port);
  if (!trial) return setup_failed();
  if (Result<> usable = use_identity(trial->context.get(), identity); !usable) return std::unexpected(usable.error());
  return OperatorCertificate(std::make_shared<const Identity>(std::move(identity)));
}

std::chrono::sys_seconds OperatorCertificate::expires() const {
  const OpenSslScope scope;
  std::chrono::sys_seconds earliest = time_in(X509_get0_notAfter(identity_->certificate.get()));
  for (const CertificatePtr& next : identity_->intermediates)
    earliest = std::min(earliest, time_in(X509_get0_notAfter(next.get())));
  return earliest;
}

std::string OperatorCertificate::subject() const {
  const OpenSslScope scope;
  return describe_name(X509_get_subject_name(identity_->certificate.get()));
}

Result<TlsContext> TlsContext::for_peers(const ClusterKeys& keys, NodeId self) {
  ensure(!keys.empty(), "TLS needs a cluster key");
  const OpenSslScope scope;
  const auto settings = new_settings(Role::peer);
  if (!settings) return setup_failed();
  for (const ClusterKey& key : keys) {
    if (!trust(*settings, key.authority().identity.certificate.get())) return setup_failed();
    Result<Identity> identity = issue_for_peer(key.authority(), self);
    if (!identity) return std::unexpected(identity.error());
    settings->identities.emplace_back().push_back(*std::move(identity));
  }
  return TlsContext(settings);
}

Result<TlsContext> TlsContext::for_client_port(const ClusterKeys& keys, std::span<const std::string> hosts,
                                               const std::optional<OperatorCertificate>& own,
                                               const std::optional<std::string>& client_ca) {
  ensure(!keys.empty(), "TLS needs a cluster key");
  const OpenSslScope scope;
  const auto settings = new_settings(Role::client_port);
  if (!settings) return setup_failed();
  for (const ClusterKey& key : keys) {
    auto identities = issue_per_host(key.authority(), own ? hosts.first(0) : hosts);
    if (!identities) return std::unexpected(identities.error());
    settings->fingerprints.push_back(key.fingerprint());
    settings->identities.push_back(*std::move(identities));
  }
  if (client_ca)
    if (Result<> asks = request_client_certificates(*settings, *client_ca); !asks) return std::unexpected(asks.error());
  if (own) settings->own = own->identity_;
  return TlsContext(settings);
}

Result<TlsContext> TlsContext::for_client(const Login& login, const std::optional<OperatorCertificate>& own) {
  const OpenSslScope scope;
  const auto settings = new_settings(Role::client);
  if (!settings) return setup_failed();
  if (own && !use_identity(settings->context.get(), *own->identity_)) return setup_failed();
  if (login.ca.find_first_not_of(" \t\r\n") == std::string::npos) {
    if (SSL_CTX_set_default_verify_paths(settings->context.get()) != 1) return setup_failed();
    return TlsContext(settings);
  }
  const Result<PemContents> pem = parse_pem(login.ca);
  if (!pem) return fail(ErrorCode::invalid, "in `ca`, " + pem.error().message);
  if (pem->certificates.empty())
    return fail(ErrorCode::invalid, "`ca` holds no PEM certificate; it takes the certificate's text, not a path");
  for (const CertificatePtr& authority : pem->certificates)
    if (!trust(*settings, authority.get())) return setup_failed();
  // `ca` may be an intermediate authority, or the server's own certificate.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(settings->context.get()), X509_V_FLAG_PARTIAL_CHAIN);
  return TlsContext(settings);
}

}  // namespace starling::security
