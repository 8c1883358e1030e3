#include "security/authorities.hpp"

#include <algorithm>

#include "base/ensure.hpp"
#include "security/hosts.hpp"
#include "security/x509.hpp"

namespace starling::security {
namespace {

/// Returns the nameConstraints extension in OpenSSL's notation.
std::string name_constraints(std::vector<std::string> hosts) {
  std::string text = "critical";
  // No public site has such an address, and pods get theirs from all of these.
  for (const char* network : {"127.0.0.0/8", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10",
                              "198.18.0.0/15", "240.0.0.0/4", "fc00::/7"})
    hosts.emplace_back(network);
  for (const std::string_view host : standard_hosts)
    if (std::ranges::count(hosts, host) == 0) hosts.emplace_back(host);
  for (const std::string& host : hosts) {
    if (const auto network = network_with_mask(host)) {
      text.append(",permitted;IP:").append(*network);
      continue;
    }
    ensure(certificate_host(host).has_value(), "a host could add constraints of its own");
    if (is_ip_address(host)) {
      text.append(",permitted;IP:").append(host);
      text.append(host.contains(':') ? "/ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff" : "/255.255.255.255");
      continue;
    }
    text.append(",permitted;DNS:").append(host, host.starts_with("*.") ? 2 : 0);
    // A machine may have the name of a top-level domain, such as "dev" or "store".
    const auto is_below = [&](const std::string& other) { return other.ends_with('.' + host); };
    if (!host.contains('.') && std::ranges::none_of(hosts, is_below)) text.append(",excluded;DNS:.").append(host);
  }
  return text;
}

}  // namespace

Result<std::vector<TrustedCertificate>> split_certificates(std::string_view pem) {
  const OpenSslScope scope;
  const Result<PemContents> contents = parse_pem(pem);
  if (!contents) return std::unexpected(contents.error());
  if (contents->certificates.empty()) return fail(ErrorCode::invalid, "holds no PEM certificate");
  std::vector<TrustedCertificate> certificates;
  for (const CertificatePtr& one : contents->certificates)
    certificates.push_back(
        {to_pem(*one), key_digest_of(*one).substr(0, 16), !fingerprint_in(X509_get_subject_name(one.get())).empty()});
  return certificates;
}

Result<std::string> constrained_ca_pem(const ClusterKeys& keys, std::span<const std::string> hosts) {
  const OpenSslScope scope;
  const std::string constraints = name_constraints({hosts.begin(), hosts.end()});
  std::string text;
  for (const ClusterKey& key : keys) {
    const Result<Identity> constrained = issue_constrained(key.authority(), constraints);
    if (!constrained) return std::unexpected(constrained.error());
    text += to_pem(*constrained->certificate);
  }
  return text;
}

}  // namespace starling::security
