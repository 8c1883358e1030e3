#pragma once

#include <functional>

#include "runtime/config/settings.hpp"
#include "runtime/log.hpp"
#include "runtime/log_file.hpp"

namespace starling::runtime {

/// Reads the configuration from the same file and flags as at startup.
using ReadSettings = std::function<Result<Settings>()>;

/// Handles SIGHUP: reopens the log file, applies the reloadable settings and logs the outcome for each changed key.
class Reload {
 public:
  /// Stores `apply`, which receives the settings in effect after each reload that finds a change.
  Reload(Settings current, ReadSettings read, const LogFile& file, Log& log, std::function<void(const Settings&)> apply)
      : current_(std::move(current)), read_(std::move(read)), file_(file), log_(log), apply_(std::move(apply)) {}

  void run();

 private:
  Settings current_;
  ReadSettings read_;
  const LogFile& file_;
  Log& log_;
  std::function<void(const Settings&)> apply_;
};

}  // namespace starling::runtime
