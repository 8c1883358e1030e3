#include "storage/sqlite/rewrite_file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <system_error>

#include "storage/descriptor.hpp"
#include "storage/disk_space.hpp"
#include "storage/log/disk_files.hpp"
#include "storage/sqlite/file_lock.hpp"

namespace starling::storage {

Result<std::unique_ptr<SqliteEngine>> rewrite_file(std::unique_ptr<SqliteEngine> engine, const SqliteOptions& options) {
  namespace fs = std::filesystem;
  if (!engine->needs_rewrite()) return engine;
  const SqliteOptions copy{.directory = options.directory, .file = options.file + rewriting_suffix};
  const std::string from = copy.directory / copy.file;
  const std::string to = options.directory / options.file;
  std::error_code failed;
  const auto remove_copy = [&] {
    for (const char* end : {"", "-wal", "-journal", lock_suffix}) fs::remove(from + end, failed);
  };
  const auto is_whole = [&](const std::string& file) { return !fs::exists(file + "-wal", failed) && !failed; };

  remove_copy();
  const auto disk = measure_disk(options.directory);
  const bool fits = !disk || disk->free_bytes >= engine->stats().stored_bytes + 4 * options.reserve_bytes;
  if (fits && engine->copy_to(copy) && fsync(Descriptor(open(from.c_str(), O_RDONLY | O_CLOEXEC)).number()) == 0) {
    engine.reset();
    if (is_whole(from) && is_whole(to)) fs::rename(from, to, failed);
  }
  remove_copy();
  if (engine) return engine;
  return log::sync_directory(options.directory).and_then([&] { return SqliteEngine::open(options); });
}

}  // namespace starling::storage
