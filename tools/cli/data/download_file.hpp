#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

#include "cli/backup/export_file.hpp"

namespace starling::cli {

/// A value that arrives piece by piece. It lies beside the file that it is for until it is whole, and then takes its
/// name: a file is there whole or as it was before. A pipe or a device is written as the pieces come.
class ArrivingFile {
 public:
  /// `value` names it: what is there of the same value already is kept.
  static Done<ArrivingFile> open(const std::string& path, std::string_view value);

  std::uint64_t bytes() const { return bytes_; }  ///< that are there
  Done<void> write(std::string_view piece);
  Done<void> finish();
  /// Takes away what has come.
  void discard();
  /// What is there is found again.
  bool can_go_on() const { return !part_.empty() && bytes_ > 0; }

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
