#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "gateway/state/access.hpp"
#include "runtime/auth/watched_file.hpp"
#include "runtime/config/settings.hpp"
#include "security/tls.hpp"

namespace starling::runtime {

using gateway::SecurityMode;

/// Returns the mode that the settings ask for.
SecurityMode mode_of(const Settings& settings);
/// Returns the system's time, by which certificates are judged.
std::chrono::sys_seconds seconds_now();

/// A node's security mode, keys and TLS contexts, kept current with the settings and the files that they name.
class Credentials {
 public:
  /// Returns the credentials of an open node.
  Credentials() = default;
  /// Reads the files that `settings` name. `hosts`: the names and addresses at which clients reach the node.
  static Result<Credentials> load(const Settings& settings, NodeId self, std::vector<std::string> hosts);
  /// Issues the certificate of the client ports again, for these hosts.
  Result<> certify(std::vector<std::string> hosts);

  SecurityMode mode() const { return mode_; }
  /// Returns the cluster keys in force; none if the node is open.
  const security::ClusterKeys& keys() const { return keys_; }
  /// Both are unset if the node is open.
  const std::optional<security::TlsContext>& for_peers() const { return for_peers_; }
  const std::optional<security::TlsContext>& for_clients() const { return for_clients_; }

  /// Calls `changed` after each change of the mode or the keys, from a timer or signal of the loop. Subscribers must
  /// outlive the last update() and refresh().
  void subscribe(std::function<void()> changed) { subscribers_.push_back(std::move(changed)); }
  /// Applies changed settings. Fails, and changes nothing, if a newly named file is unusable or `commit` fails.
  Result<> update(const Settings& settings, const std::function<Result<>()>& commit = {});
  /// Reads the files again. An unusable one leaves the last good one in force. Returns a message per change applied.
  std::vector<std::string> refresh();

  /// Returns the unusable files, and an operator's certificate that is unusable or expires within 30 days.
  std::vector<port::Problem> problems(std::chrono::sys_seconds now) const;
  /// Returns the secret files that every user can read, and the allowed hosts that the certificate lacks.
  std::vector<port::Problem> warnings() const;
  const std::optional<security::OperatorCertificate>& certificate() const { return certificate_; }
  /// Returns how many of the key, the certificate and the clients' authorities have unusable files.
  int unusable_files() const {
    return int{key_error_.has_value()} + int{certificate_error_.has_value()} + int{client_ca_error_.has_value()};
  }

 private:
  Result<> load_keys();
  Result<> load_certificate();
  Result<> check_successor(const security::OperatorCertificate& next) const;
  Result<> load_client_ca();
  Result<> name_files(const Settings& settings);
  void notify() const;

  NodeId self_;
  std::vector<std::string> hosts_, allowed_hosts_;
  bool started_ = false;
  SecurityMode mode_ = SecurityMode::open;
  WatchedFile key_file_, certificate_file_, private_key_file_, client_ca_file_;
  std::optional<Error> key_error_, certificate_error_, client_ca_error_;
  security::ClusterKeys keys_;
  std::optional<security::OperatorCertificate> certificate_;
  std::optional<std::string> client_ca_;
  std::optional<security::TlsContext> for_peers_, for_clients_;
  std::vector<std::function<void()>> subscribers_;
};

}  // namespace starling::runtime
