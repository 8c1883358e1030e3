#pragma once

#include <functional>

#include "runtime/config/settings.hpp"
#include "runtime/log/log.hpp"
#include "runtime/log/log_file.hpp"

namespace starling::runtime {

/// Reads the configuration from the same file and flags as at startup.
using ReadSettings = std::function<Result<Settings>()>;

/// Handles SIGHUP: reopens the log file, applies the reloadable settings and logs the outcome for each changed key.
class Reload {
 public:
  /// Receives the settings of each reload that finds a change. If it fails, the previous ones stay in effect.
  using Apply = std::function<Result<>(const Settings&)>;

  Reload(Settings current, ReadSettings read, const LogFile& file, Log& log, Apply apply)
      : current_(std::move(current)), read_(std::move(read)), file_(file), log_(log), apply_(std::move(apply)) {}

  void run();

 private:
  Settings current_;
  ReadSettings read_;
  const LogFile& file_;
  Log& log_;
  Apply apply_;
};

}  // namespace starling::runtime
