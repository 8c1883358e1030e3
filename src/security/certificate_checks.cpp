#include <openssl/x509v3.h>

#include <algorithm>

#include "security/tls.hpp"
#include "security/x509.hpp"

/// Judges whether clients would accept an operator's certificate.
namespace starling::security {
namespace {

Result<> check_dates(const X509& certificate, std::chrono::sys_seconds now) {
  const std::string name = describe_name(X509_get_subject_name(&certificate));
  if (now > time_in(X509_get0_notAfter(&certificate))) return fail(ErrorCode::invalid, name + " has expired");
  if (now < time_in(X509_get0_notBefore(&certificate)))
    return fail(ErrorCode::invalid, name + " is not valid yet by this node's clock");
  return {};
}

/// Returns the certificate in the chain that has issued the first, or null.
X509* issuer_in(const Identity& identity) {
  for (const CertificatePtr& next : identity.intermediates)
    if (X509_check_issued(next.get(), identity.certificate.get()) == X509_V_OK) return next.get();
  return nullptr;
}

}  // namespace

bool OperatorCertificate::lists(const std::string& host) const {
  const OpenSslScope scope;
  return lists_host(identity_->certificate.get(), host);
}

Result<> OperatorCertificate::check_serves(std::chrono::sys_seconds now) const {
  const OpenSslScope scope;
  if (Result<> valid = check_dates(*identity_->certificate, now); !valid) return valid;
  for (const CertificatePtr& next : identity_->intermediates)
    if (Result<> valid = check_dates(*next, now); !valid) return valid;
  if (X509_check_purpose(identity_->certificate.get(), X509_PURPOSE_SSL_SERVER, 0) != 1)
    return fail(ErrorCode::invalid, "its key usage does not allow server authentication");
  if (!identity_->intermediates.empty() && issuer_in(*identity_) == nullptr)
    return fail(ErrorCode::invalid, "the rest of its chain lacks the issuer of the first certificate");
  return {};
}

Result<> OperatorCertificate::check_replaces(const OperatorCertificate& old, std::span<const std::string> hosts) const {
  const OpenSslScope scope;
  const auto lost = [](const std::string& host) {
    return fail(ErrorCode::invalid, "it does not list " + host + ", which the certificate in use does");
  };
  const std::vector<std::string> before = hosts_in(*old.identity_->certificate);
  for (const std::string& host : hosts) {
    if (old.lists(host) && !lists(host)) return lost(host);
    for (const std::string& name : before)
      if (host.starts_with("*.") && name.ends_with(host.substr(1)) && !lists(name)) return lost(name);
  }
  // Clients of the other ports may use names that the settings do not mention.
  if (!before.empty() && std::ranges::none_of(before, [&](const std::string& host) { return lists(host); }) &&
      std::ranges::none_of(hosts_in(*identity_->certificate), [&](const std::string& host) { return old.lists(host); }))
    return lost(before.front());
  X509* const old_issuer = issuer_in(*old.identity_);
  if (old_issuer != nullptr && X509_self_signed(old_issuer, 0) != 1 && identity_->intermediates.empty())
    return fail(ErrorCode::invalid, "it lacks its issuer's certificate, which the chain in use includes");
  return {};
}

}  // namespace starling::security
