#include "runtime/auth/secured_mark.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "runtime/auth/credentials.hpp"
#include "storage/log/disk_files.hpp"

namespace starling::runtime {

std::filesystem::path secured_mark(const Settings& settings) {
  if (settings.storage.engine == EngineKind::memory) return {};
  return settings.node.data_dir / "starling.secured";
}

bool is_marked_secured(const Settings& settings) {
  std::error_code ignored;
  return std::filesystem::exists(secured_mark(settings), ignored);
}

Result<> check_secured_mark(const Settings& settings) {
  if (mode_of(settings) != SecurityMode::open || !is_marked_secured(settings)) return {};
  return fail(
      ErrorCode::invalid,
      fmt::format("the data directory {} is secured, but security.cluster_key is not set. Set it; if the key is "
                  "lost, a new one from `kvcli security init` keeps the data. To give up encryption and logins "
                  "deliberately, stop the node and delete {}",
                  settings.node.data_dir.native(), secured_mark(settings).native()));
}

Result<> set_secured_mark(const Settings& settings) {
  const std::filesystem::path mark = secured_mark(settings);
  if (mode_of(settings) != SecurityMode::secured || mark.empty() || is_marked_secured(settings)) return {};
  // The file is empty, so that it fits on a full disk.
  if (!std::ofstream(mark))
    return fail(ErrorCode::storage_failed, fmt::format("cannot create {}: {}", mark.native(), std::strerror(errno)));
  return storage::log::sync_directory(settings.node.data_dir);
}

}  // namespace starling::runtime
