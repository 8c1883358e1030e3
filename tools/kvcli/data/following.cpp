#include "kvcli/data/following.hpp"

#include <cerrno>
#include <fstream>

#include "backup/private_file.hpp"
#include "base/base64.hpp"

namespace starling::cli {

api::Result<std::string> load_position(const std::string& path, std::string text) {
  if (!path.empty()) {
    std::ifstream file(path);
    std::string more;
    // Another kind of file must not pass for an empty one, and be overwritten.
    if (file ? file >> text >> more || file.bad() : errno != ENOENT)
      return api::Error{api::ErrorCode::invalid, {}, path + " cannot be read as a position: name another file"};
  }
  if (auto position = from_base64(text)) return *std::move(position);
  return api::Error{api::ErrorCode::invalid, {}, "the position is not base64: take it from an earlier run"};
}

ExitCode save_position(const std::string& path, std::string_view position) {
  if (!flush_output()) return report({api::ErrorCode::invalid, {}, "standard output cannot be written"});
  if (path.empty()) return ExitCode::ok;
  const auto saved = backup::rewrite_file(path, to_base64(position) + '\n');
  return saved ? ExitCode::ok : report({api::ErrorCode::invalid, {}, saved.error().error.message});
}

}  // namespace starling::cli
