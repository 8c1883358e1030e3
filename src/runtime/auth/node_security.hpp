#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "runtime/auth/audit_log.hpp"
#include "runtime/auth/credentials.hpp"
#include "runtime/config/advertised.hpp"
#include "runtime/loop/loop.hpp"
#include "wire/usage.hpp"

namespace starling::runtime {

/// Applies the security settings to a running node: keeps its credentials, secured mark and audit log current, and
/// reports their state in the log, the status and the metrics.
class NodeSecurity {
 public:
  NodeSecurity(Loop& loop, Log& log) : loop_(loop), log_(log), audit_(log) {}

  /// Loads the files and marks a secured directory. `host`: this machine's name.
  Result<> start(const Settings& settings, const Endpoints& endpoints, NodeId self, std::string host);
  /// Puts new announced addresses into the node's certificate.
  void move_to(const Endpoints& endpoints, std::string host);
  /// Applies changed settings. Fails, and changes nothing, if they remove the key of a secured node or name an unusable
  /// file.
  Result<> update(const Settings& settings);
  void reopen_audit_log();
  /// Rereads the files when that is due. Call it a few times per second.
  void tick();

  Credentials& credentials() { return credentials_; }
  const Credentials& credentials() const { return credentials_; }
  /// Sets the mode and the keys' tokens. Returns whether either has changed.
  bool apply_to(gateway::Access& access) const;
  void audit(const gateway::AuditEvent& event) { audit_.record(event, loop_.lately()); }

  /// Returns the text port's user: empty unless one is set and the port is on loopback.
  std::string text_user() const { return is_loopback(endpoints_.text) ? settings_.security.text_user : ""; }
  bool serves_text() const { return credentials_.mode() != SecurityMode::secured || !text_user().empty(); }

  /// Returns the mode and the fingerprints, without counts of connections.
  wire::Security status() const;
  std::vector<port::Problem> problems() const;
  void append_to(std::vector<port::Metric>& metrics) const;

 private:
  std::vector<port::Problem> warnings() const;
  void log_mode() const;
  void log_new_problems();

  Loop& loop_;
  Log& log_;
  Settings settings_;
  Endpoints endpoints_;
  Credentials credentials_;
  AuditLog audit_;
  bool was_secured_ = false;  ///< in this process, or by the directory's mark
  Instant next_refresh_;
  Instant next_reminder_;
  std::set<std::string> logged_;  ///< the present problems and warnings
};

}  // namespace starling::runtime
