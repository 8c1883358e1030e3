#pragma once

#include <optional>
#include <string>

#include "base/error.hpp"

namespace starling::runtime {

/// Reopens stderr after log rotation, if it is a file.
class LogFile {
 public:
  /// Records stderr's target. Construct at process start.
  LogFile();

  /// Reopens the file and returns its name. Returns nullopt for a terminal, pipe or journal.
  std::optional<Result<std::string>> reopen() const;

  /// Returns whether stderr was a terminal that has since closed.
  bool terminal_is_gone() const;

 private:
  std::string path_;
  bool terminal_;
};

}  // namespace starling::runtime
