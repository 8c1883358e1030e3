#pragma once

#include <cstdint>
#include <expected>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

namespace starling::cli {

template <class T>
using Done = std::expected<T, std::string>;  ///< or an error message

/// The target of a download: a temporary file that is renamed when complete. Pipes and devices are written directly.
class DownloadFile {
 public:
  /// Opens the target, keeping a partial download of the value with the handle `value`.
  static Done<DownloadFile> open(const std::string& path, std::string_view value);

  std::uint64_t bytes() const { return bytes_; }  ///< written so far
  Done<void> write(std::string_view piece);
  Done<void> finish();
  /// Deletes the partial download.
  void discard();
  /// Returns whether a later open() would resume.
  bool can_resume() const { return !part_.empty() && bytes_ > 0; }

 private:
  struct Close {
    void operator()(std::FILE* file) const { std::fclose(file); }
  };
  std::unexpected<std::string> failed() const;

  std::filesystem::path path_;
  std::filesystem::path part_;  ///< empty: the file itself is written
  std::unique_ptr<std::FILE, Close> file_;
  std::uint64_t bytes_{};
};

}  // namespace starling::cli
