#include "runtime/auth/watched_file.hpp"

#include <utility>

#include "security/secret.hpp"

namespace starling::runtime {

std::string WatchedFile::name() const { return security::source_name(path_); }

bool WatchedFile::read() {
  namespace fs = std::filesystem;
  if (path_.empty()) return false;
  std::error_code unknown;
  const fs::file_status status = fs::status(path_, unknown);
  // A pipe yields its text once, and opening it again would block the loop.
  if (std::exchange(was_read_, true) && fs::is_fifo(status)) return false;
  world_readable_ = fs::is_regular_file(status) && (status.permissions() & fs::perms::others_read) != fs::perms::none;
  const Result<std::string> before = std::exchange(text_, security::read_secret(path_));
  if (before && text_) return *before != *text_;
  return before || text_ || before.error().message != text_.error().message;
}

}  // namespace starling::runtime
