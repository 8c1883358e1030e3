#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/error.hpp"
#include "security/cluster_key.hpp"

namespace starling::security {

/// A client's credentials.
struct Login {
  std::string user;   ///< for people; nodes identify the user by the token or the certificate
  std::string token;  ///< secret
  std::string ca;     ///< PEM certificates to trust; empty for the system's trust store
  /// In a login made from cluster keys: each key's token, by fingerprint.
  std::map<std::string, std::string, std::less<>> key_tokens;
  /// The paths of a client certificate's PEM files, relative to the login file. Both or neither are set.
  std::string certificate{}, private_key{};

  /// Returns the token for a node that proved the key `fingerprint` (TlsSession::fingerprint()).
  const std::string& token_for(std::string_view fingerprint) const;
  friend bool operator==(const Login&, const Login&) = default;
};

/// Parses a login file: TOML with the strings of Login. Errors give a line number and quote no value.
Result<Login> parse_login(std::string_view text);
/// Reads and parses a login, given as a path or as content (security/secret.hpp). Errors name the source.
Result<Login> read_login(const std::string& source);
/// Returns the text of a login file.
std::string format_login(const Login& login);
/// Returns the administrator's login that `keys` grant.
Login login_from(const ClusterKeys& keys);

}  // namespace starling::security
