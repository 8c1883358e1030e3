#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "security/cluster_key.hpp"

/// The certificates that clients are given to trust.
namespace starling::security {

struct TrustedCertificate {
  std::string pem;
  std::string fingerprint;  ///< of its public key
  bool of_cluster_key{};
};

/// Returns the certificates in a PEM text, at least one. Errors read well after a file's name and a colon.
Result<std::vector<TrustedCertificate>> split_certificates(std::string_view pem);

/// Returns the keys' certificates with name constraints. They vouch only for servers at `cluster_host_name`, localhost,
/// private addresses and `hosts`, which are networks or results of certificate_host(). A name with a dot includes its
/// subdomains.
Result<std::string> constrained_ca_pem(const ClusterKeys& keys, std::span<const std::string> hosts);

}  // namespace starling::security
