#pragma once

#include <filesystem>
#include <string>
#include <string_view>

namespace starling::cli {

/// An upload's token, saved on disk so that the same command resumes after an interruption.
class UploadCheckpoint {
 public:
  /// Selects the checkpoint of the upload with the identity `what`.
  explicit UploadCheckpoint(std::string_view what);

  /// Returns the saved token, or an empty string.
  std::string token() const;
  void save(std::string_view token) const;
  void discard() const;

 private:
  std::filesystem::path file_;  ///< empty if checkpoints cannot be saved
};

}  // namespace starling::cli
