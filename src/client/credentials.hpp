#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "base/error.hpp"
#include "base/host_port.hpp"
#include "security/login.hpp"
#include "security/tls.hpp"
#include "starling/client.hpp"

namespace starling::client {

/// A client's login, if it has one, kept up to date with its file.
class Credentials {
 public:
  struct Loaded {
    security::Login login;
    security::TlsContext tls;
  };

  /// Loads the login that the options or STARLING_LOGIN name. Having none is no error.
  static Result<Credentials> load(const api::ClientOptions& options, const std::vector<HostPort>& configured);

  /// Returns the login for a new connection, after reading its files again. A file that has become unreadable or
  /// invalid leaves the last good login in force.
  const std::optional<Loaded>& refresh();
  /// Returns the names of which the certificate at `address` must list one: its own, and for a member learnt from the
  /// ring also those of the configured nodes.
  std::vector<std::string> acceptable_hosts(const HostPort& address, bool configured) const;

 private:
  Result<security::Login> read() const;
  Result<> adopt(Result<security::Login> login);

  std::string path_;                              ///< empty if there is no file to read again
  std::string directory_;                         ///< for the login's relative paths
  std::array<std::string, 2> certificate_texts_;  ///< the chain and private key in `loaded_`
  bool is_cluster_key_{};
  std::vector<std::string> configured_hosts_;
  std::optional<Loaded> loaded_;
};

}  // namespace starling::client
