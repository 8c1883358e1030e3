#pragma once

#include <functional>

#include "runtime/config/settings.hpp"
#include "runtime/log.hpp"
#include "runtime/log_file.hpp"

namespace starling::runtime {

/// Reads the configuration, from where it was read at the start.
using ReadSettings = std::function<Result<Settings>()>;

/// What a node that runs does when its operator asks it to heed what has changed: opens its log anew, and takes over
/// what it can of the configuration. The log says for each key what came of it.
class Reload {
 public:
  /// `take_over` is called with settings that differ from those before in keys that can be changed.
  Reload(Settings in_force, ReadSettings read, const LogFile& file, Log& log,
         std::function<void(const Settings&)> take_over)
      : in_force_(std::move(in_force)),
        read_(std::move(read)),
        file_(file),
        log_(log),
        take_over_(std::move(take_over)) {}

  void run();

 private:
  Settings in_force_;
  ReadSettings read_;
  const LogFile& file_;
  Log& log_;
  std::function<void(const Settings&)> take_over_;
};

}  // namespace starling::runtime
