#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include "security/tls_settings.hpp"

/// Client certificates as logins.
namespace starling::security {
namespace {

/// Returns the subject's only common name, or without any the certificate's only host; otherwise "".
std::string user_in(const X509& certificate) {
  const X509_NAME* const subject = X509_get_subject_name(&certificate);
  const int index = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
  if (index < 0) {
    const std::vector<std::string> hosts = hosts_in(certificate);
    return hosts.size() == 1 ? hosts.front() : "";
  }
  if (X509_NAME_get_index_by_NID(subject, NID_commonName, index) >= 0) return {};
  unsigned char* text = nullptr;
  const int size = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, index)));
  std::string user(text, text + std::max(size, 0));
  OPENSSL_free(text);
  return user;
}

/// Records the client's certificate in its handshake, and never fails that.
int verify_client_certificate(X509_STORE_CTX* store, void*) {
  const X509* const certificate = X509_STORE_CTX_get0_cert(store);
  ClientCertificate& client = handshake_of(store).client.emplace();
  client.subject = describe_name(X509_get_subject_name(certificate));
  client.user = user_in(*certificate);
  if (X509_verify_cert(store) != 1) {
    client.fault = std::string("security.client_ca does not accept it: ") +
                   X509_verify_cert_error_string(X509_STORE_CTX_get_error(store));
  } else if (client.user.empty() || client.user == cluster_key_user) {
    client.fault = "it needs one common name, which is a user's";
  } else {
    const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(store);
    for (int i = 0; i < sk_X509_num(chain); ++i) {
      client.expires = std::min(client.expires, time_in(X509_get0_notAfter(sk_X509_value(chain, i))));
      client.authority = key_digest_of(*sk_X509_value(chain, i));
    }
  }
  ERR_clear_error();  // the handshake continues, because the client may also have a token
  return 1;
}

}  // namespace

Result<std::string> ClientCertificate::user_at(const TlsSettings& current, std::chrono::sys_seconds now) const {
  const auto refused = [this](const std::string& cause) {
    return fail(ErrorCode::unauthenticated, "its certificate (" + subject + ") is no login: " + cause);
  };
  if (!fault.empty()) return refused(fault);
  if (now > expires) return refused("it or its issuer has expired");
  if (std::ranges::count(current.client_authorities, authority) == 0)
    return refused("its authority is no longer in security.client_ca");
  return user;
}

Result<> request_client_certificates(TlsSettings& settings, std::string_view authorities_pem) {
  if (authorities_pem.contains("BEGIN X509 CRL"))
    return fail(ErrorCode::invalid, "holds a revocation list, which is not supported; remove the user instead");
  const Result<PemContents> pem = parse_pem(authorities_pem);
  if (!pem) return std::unexpected(pem.error());
  if (pem->certificates.empty())
    return fail(ErrorCode::invalid, "holds no PEM certificate; to trust no authority, unset the setting and reload");
  SSL_CTX* const context = settings.context.get();
  for (const CertificatePtr& authority : pem->certificates) {
    if (!fingerprint_in(X509_get_subject_name(authority.get())).empty())
      return fail(ErrorCode::invalid, "holds a cluster key's certificate; name an authority of your own");
    // With the list of names, a browser asks only people who have such a certificate.
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get()) != 1 ||
        SSL_CTX_add_client_CA(context, authority.get()) != 1)
      return fail(ErrorCode::invalid, "OpenSSL refuses it: " + openssl_reason());
    settings.client_authorities.push_back(key_digest_of(*authority));
  }
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_cert_verify_callback(context, verify_client_certificate, nullptr);
  return {};
}

}  // namespace starling::security
