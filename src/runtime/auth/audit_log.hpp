#pragma once

#include <cstdio>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "gateway/state/access.hpp"
#include "runtime/log/log.hpp"

namespace starling::runtime {

/// Writes audit events as JSON lines, to a file or to the node's log, before the client is answered.
///
/// Every administrative change is written. All else is limited for each user and kind of event, so that no flood hides
/// another user or kind. The events that are left out are counted, by host, method and subject.
class AuditLog {
 public:
  using File = std::shared_ptr<std::FILE>;

  explicit AuditLog(Log& log) : log_(log) {}
  ~AuditLog() { tick(Instant{Duration::max()}); }

  /// Opens a file for use(). An empty path stands for the node's log.
  static Result<File> open(const std::filesystem::path& path);
  void use(File file) { file_ = std::move(file); }

  void record(const gateway::AuditEvent& event, Instant now);
  /// Writes the counts that are due. Call it periodically.
  void tick(Instant now);

  /// Both count since the start, suppressed events included.
  std::uint64_t failed_logins() const { return failed_logins_; }
  std::uint64_t denials() const { return denials_; }

 private:
  using Kind = gateway::AuditEvent::Kind;
  /// Host, method, subject and prefix.
  using Details = std::tuple<std::string, std::string, std::string, std::string>;
  /// The recent events of one user and kind.
  struct Window {
    Instant ends;
    std::size_t events{};
    std::map<Details, std::uint64_t> suppressed{};
  };

  /// Returns whether the event is to be written, and otherwise counts it.
  bool admit(const gateway::AuditEvent& event, Instant now);
  void write(const gateway::AuditEvent& event, std::uint64_t suppressed = 0);

  Log& log_;
  File file_;
  bool torn_{};  ///< a full disk has cut the file's last line short
  std::map<std::pair<std::string, Kind>, Window> windows_;
  std::uint64_t failed_logins_ = 0;
  std::uint64_t denials_ = 0;
};

}  // namespace starling::runtime
