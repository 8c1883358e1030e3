#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.hpp"

namespace starling::security {

/// The name under which a key's own token logs in. No user may have it.
inline constexpr std::string_view cluster_key_user = "cluster-key";
/// The name in every node's client certificate, which clients send as SNI and verify.
inline constexpr std::string_view cluster_host_name = "starling.cluster";
/// The hosts in every such certificate.
inline constexpr std::array<std::string_view, 4> standard_hosts{cluster_host_name, "localhost", "127.0.0.1", "::1"};
/// The SNI for a certificate with all hosts that a node serves under its cluster key.
inline constexpr std::string_view all_hosts_name = "hosts.starling.cluster";

struct Authority;  // security/x509.hpp

/// One cluster key: a P-256 certificate authority with its private key. Copies are cheap.
class ClusterKey {
 public:
  /// Returns a new key from the system's generator.
  static Result<ClusterKey> generate();

  /// Sixteen hex digits that name the key in messages. Not secret.
  const std::string& fingerprint() const;
  /// The authority's certificate, for clients. Not secret.
  std::string ca_pem() const;
  /// The text of a key file that holds this key. Secret.
  std::string file_text() const;
  /// The token that logs in as `cluster_key_user`. Secret.
  std::string admin_token() const;
  /// The key that encrypts gossip. Secret. Not in the client library, which has no libsodium.
  std::array<std::uint8_t, 32> gossip_key() const;

  const Authority& authority() const { return *authority_; }
  friend bool operator==(const ClusterKey& a, const ClusterKey& b) { return a.fingerprint() == b.fingerprint(); }

 private:
  friend Result<std::vector<ClusterKey>> parse_cluster_keys(std::string_view text);
  explicit ClusterKey(std::shared_ptr<const Authority> authority) : authority_(std::move(authority)) {}

  std::shared_ptr<const Authority> authority_;
};

/// The keys of one file, in its order.
using ClusterKeys = std::vector<ClusterKey>;

/// Parses a key file and returns at least one key, without duplicates. Errors quote nothing from the text and read well
/// after "the cluster key FILE: ".
Result<ClusterKeys> parse_cluster_keys(std::string_view text);
/// Reads and parses a key file, given as a path or as content (security/secret.hpp). Errors name the source.
Result<ClusterKeys> read_cluster_keys(const std::string& source);

/// Returns the certificates of all keys, for a login file's `ca`.
std::string ca_pem(const ClusterKeys& keys);
/// Returns the fingerprints for a message: "X" or "X and Y".
std::string fingerprints(const ClusterKeys& keys);

}  // namespace starling::security
