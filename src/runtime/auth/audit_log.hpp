#pragma once

#include <filesystem>
#include <fstream>
#include <string>

#include "gateway/access.hpp"
#include "runtime/log.hpp"
#include "runtime/log_limit.hpp"

namespace starling::runtime {

/// Writes audit events as JSON lines, to a file or to the node's log. Refusals are limited in rate.
class AuditLog {
 public:
  explicit AuditLog(Log& log) : log_(log) {}

  /// Opens a file for use(). An empty path stands for the node's log.
  static Result<std::ofstream> open(const std::filesystem::path& path);
  void use(std::ofstream file) { file_ = std::move(file); }

  void record(const gateway::AuditEvent& event, Instant now);
  /// Writes the number of suppressed events when it is due. Call it periodically.
  void tick(Instant now);

  /// Both count since the start, suppressed events included.
  std::uint64_t failed_logins() const { return failed_logins_; }
  std::uint64_t denials() const { return denials_; }

 private:
  void write(const std::string& line);

  Log& log_;
  std::ofstream file_;
  /// Separate, so that strangers cannot hide what users are denied.
  LogLimit anonymous_{20}, logged_in_{20};
  std::uint64_t failed_logins_ = 0;
  std::uint64_t denials_ = 0;
};

}  // namespace starling::runtime
