#pragma once

#include <filesystem>
#include <string>

#include "base/error.hpp"

namespace starling::runtime {

/// A key or certificate (security/secret.hpp). A file is opened by its path each time, so that a swapped symbolic link
/// is noticed.
class WatchedFile {
 public:
  /// An empty path stands for no file.
  WatchedFile() = default;
  explicit WatchedFile(std::filesystem::path path) : path_(std::move(path)) {}

  /// Reads the file, and returns whether its text or the reason why it is unreadable has changed.
  bool read();

  const std::filesystem::path& path() const { return path_; }
  /// Returns the name for messages: path() may be the secret itself.
  std::string name() const;
  const Result<std::string>& text() const { return text_; }
  bool world_readable() const { return world_readable_; }

 private:
  std::filesystem::path path_;
  Result<std::string> text_;
  bool was_read_ = false;
  bool world_readable_ = false;
};

}  // namespace starling::runtime
