#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include "security/tls_settings.hpp"

namespace starling::security {
namespace {

using Role = TlsSettings::Role;

std::string joined(std::span<const std::string> words, std::string_view separator) {
  std::string text;
  for (const std::string& word : words) text.append(text.empty() ? "" : separator).append(word);
  return text;
}

/// Returns the cluster keys that the other side has announced.
std::vector<std::string> accepted_keys(const SSL* ssl) {
  std::vector<std::string> fingerprints;
  const STACK_OF(X509_NAME)* names = SSL_get0_peer_CA_list(ssl);
  for (int i = 0; i < sk_X509_NAME_num(names); ++i)
    if (std::string found = fingerprint_in(sk_X509_NAME_value(names, i)); !found.empty())
      fingerprints.push_back(std::move(found));
  return fingerprints;
}

int present(SSL* ssl, const Identity& identity) {
  const auto add = [&](const CertificatePtr& next) { return SSL_add1_chain_cert(ssl, next.get()) == 1; };
  SSL_certs_clear(ssl);
  return SSL_use_cert_and_key(ssl, identity.certificate.get(), identity.key.get(), nullptr, 1) == 1 &&
         std::ranges::all_of(identity.intermediates, add);
}

std::string key_mismatch(const TlsSettings& settings, const std::string& theirs) {
  const std::string ours = joined(settings.fingerprints, " and ");
  if (settings.role == Role::client_port)
    return "the other side trusts cluster key " + theirs + ", but this node has " + ours + "; update its login file";
  const std::string fact = "the other side has cluster key " + theirs;
  if (settings.role == Role::peer) return fact + ", but this node has " + ours + "; give all nodes the same key file";
  return fact + ", but the login trusts " + (ours.empty() ? "no cluster key" : ours) +
         "; use a login of that cluster, or renew this one with `kvcli security update-login`";
}

std::string explain_chain(const TlsSettings& settings, const X509* certificate, int error) {
  const std::string theirs = fingerprint_in(X509_get_issuer_name(certificate));
  if (!theirs.empty() && std::ranges::count(settings.fingerprints, theirs) == 0) return key_mismatch(settings, theirs);
  const std::string fact = "the other side's certificate (" + describe_name(X509_get_subject_name(certificate)) +
                           ", issued by " + describe_name(X509_get_issuer_name(certificate)) +
                           ") is refused: " + X509_verify_cert_error_string(error);
  if (settings.role == Role::peer) return fact + "; peers need cluster key " + joined(settings.fingerprints, " or ");
  if (error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID)
    return fact + "; renew it, or check this host's clock";
  return fact + "; check `ca` in the login file";
}

/// Returns why a certificate from a trusted authority is not the expected one, or "".
std::string check_subject(Handshake& handshake, X509* certificate) {
  const std::optional<NodeId> node = node_in(*certificate);
  if (handshake.settings->role == Role::peer) {
    handshake.peer = node;
    return node ? "" : "the other side's certificate is not a peer's; peers meet at the address of listen.peer";
  }
  if (node) return "the other side is a node's port for peers; clients use the address of listen.client";
  if (std::ranges::any_of(handshake.hosts, [&](const std::string& host) { return lists_host(certificate, host); }))
    return {};
  return "the other side's certificate (" + describe_name(X509_get_subject_name(certificate)) + ") is not valid for " +
         joined(handshake.hosts, " or ") + "; connect by a name that it lists";
}

}  // namespace

Handshake& handshake_of(const SSL* ssl) { return *static_cast<Handshake*>(SSL_get_app_data(ssl)); }

Handshake& handshake_of(const X509_STORE_CTX* store) {
  return handshake_of(static_cast<const SSL*>(X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx())));
}

int choose_certificate(SSL* ssl, void*) {
  Handshake& handshake = handshake_of(ssl);
  const TlsSettings& settings = *handshake.settings;
  const char* const server_name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
  const std::string wanted = server_name != nullptr ? server_name : "";
  if (settings.own && wanted != cluster_host_name && wanted != all_hosts_name) return present(ssl, *settings.own);
  const std::vector<std::string> accepted = accepted_keys(ssl);
  auto chosen = std::ranges::find_first_of(settings.fingerprints, accepted);
  if (chosen == settings.fingerprints.end()) {
    chosen = settings.fingerprints.begin();
    handshake.foreign = joined(std::span(accepted).first(std::min<std::size_t>(accepted.size(), 4)), " and ");
  }
  handshake.presented = *chosen;
  const auto& identities = settings.identities[static_cast<std::size_t>(chosen - settings.fingerprints.begin())];
  const auto is_wanted = [&](const Identity& identity) { return lists_host(identity.certificate.get(), wanted); };
  return present(ssl, *std::find_if(identities.begin(), identities.end() - 1, is_wanted));
}

int verify_certificate(X509_STORE_CTX* store, void*) {
  Handshake& handshake = handshake_of(store);
  X509* const certificate = X509_STORE_CTX_get0_cert(store);
  if (X509_verify_cert(store) != 1) {
    handshake.refusal = explain_chain(*handshake.settings, certificate, X509_STORE_CTX_get_error(store));
    return 0;
  }
  handshake.refusal = check_subject(handshake, certificate);
  if (!handshake.refusal.empty()) {
    X509_STORE_CTX_set_error(store, X509_V_ERR_HOSTNAME_MISMATCH);
    return 0;
  }
  const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(store);
  handshake.verified = fingerprint_in(X509_get_subject_name(sk_X509_value(chain, sk_X509_num(chain) - 1)));
  return 1;
}

Error explain_failure(const Handshake& handshake) {
  if (!handshake.refusal.empty()) return {ErrorCode::unauthenticated, handshake.refusal};
  const std::string reason = " (" + openssl_reason() + ")";
  switch (ERR_GET_REASON(ERR_peek_error())) {
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_SSLV3_ALERT_BAD_CERTIFICATE:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_EXPIRED:
    case SSL_R_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
      if (!handshake.foreign.empty())
        return {ErrorCode::unauthenticated, key_mismatch(*handshake.settings, handshake.foreign)};
      return {ErrorCode::unauthenticated,
              "the other side refuses this node's certificate" +
                  (handshake.presented.empty() ? "" : " under cluster key " + handshake.presented) + reason};
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return {ErrorCode::unauthenticated,
              "the other side has no certificate, and this is the port for peers; clients use listen.client"};
    case SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED:
      return {ErrorCode::unauthenticated, "the other side demands a client certificate, which the login does not have"};
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_VERSION_TOO_LOW:
    case SSL_R_TLSV1_ALERT_PROTOCOL_VERSION:
      return {ErrorCode::unsupported, "the other side does not speak TLS 1.3" + reason};
    default: return {ErrorCode::malformed, "TLS with the other side failed" + reason};
  }
}

Error explain_plaintext(const TlsSettings& settings, bool accepting) {
  const char* remedy = "";
  if (settings.role == Role::peer) remedy = "; give it a copy of the key file in security.cluster_key";
  if (settings.role == Role::client_port && accepting) remedy = "; it needs a login file, or https";
  if (settings.role == Role::client) remedy = "; a node without security.cluster_key takes no login";
  return {ErrorCode::unsupported, std::string("the other side does not speak TLS") + remedy};
}

}  // namespace starling::security
