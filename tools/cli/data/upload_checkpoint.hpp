#pragma once

#include <filesystem>
#include <string>
#include <string_view>

namespace starling::cli {

/// How far an upload has come, kept on the disk: the same command goes on there after an interruption.
class UploadPlace {
 public:
  /// `what` names the upload: all that has to be the same for it to go on.
  explicit UploadPlace(std::string_view what);

  /// The token that was kept; empty without one.
  std::string token() const;
  void keep(std::string_view token) const;
  void forget() const;

 private:
  std::filesystem::path file_;  ///< empty: nothing can be kept
};

}  // namespace starling::cli
