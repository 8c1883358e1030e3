#include "runtime/disk/node_directories.hpp"

#include <fmt/format.h>
#include <sys/stat.h>

#include <fstream>
#include <string>

#include "runtime/config/settings.hpp"
#include "runtime/disk/directory_access.hpp"
#include "storage/log/disk_files.hpp"

namespace starling::runtime {

namespace {

namespace fs = std::filesystem;

/// The chart's stop hook reads it too.
constexpr const char* left_mark = "starling.left";

dev_t device_of(const fs::path& path) {
  struct stat file {};
  stat(path.c_str(), &file);
  return file.st_dev;
}

std::string describe_unusable(const fs::path& directory, std::error_code error) {
  std::error_code ignored;
  const bool dangles = fs::is_symlink(directory, ignored) && !fs::exists(directory, ignored);
  return fmt::format(
      "cannot prepare the data directory {}: {}. Check its disk. If that is lost, run 'kvcli cluster remove' with "
      "this node's id from 'kvcli status', and unmount or delete that path",
      directory.native(),
      dangles ? fmt::format("it is a link to {}, which does not exist", fs::read_symlink(directory, ignored).native())
              : error.message());
}

}  // namespace

fs::path node_directory(const fs::path& data_dir, std::uint32_t number) {
  return number == 1 ? data_dir : data_dir / fmt::format("kvnode.{}", number);
}

std::uint32_t directory_number(const fs::path& directory) {
  if (directory.stem() != "kvnode") return 1;
  for (std::uint32_t number = 2; number <= node_count_max; ++number)
    if (directory.filename() == node_directory({}, number)) return number;
  return 1;
}

std::set<std::uint32_t> occupied_directories(const fs::path& data_dir) {
  std::set<std::uint32_t> numbers;
  std::error_code failed, ignored;
  for (fs::directory_iterator entry(data_dir, failed), end; !failed && entry != end; entry.increment(failed))
    if (const std::uint32_t number = directory_number(entry->path());
        number > 1 && !entry->is_regular_file(ignored) && !fs::exists(entry->path() / left_mark, ignored))
      numbers.insert(number);
  return numbers;
}

std::uint32_t disk_sharers(const fs::path& directory) {
  const std::uint32_t own = directory_number(directory);
  const fs::path data_dir = own == 1 ? directory : directory.parent_path();
  std::set<std::uint32_t> numbers = occupied_directories(data_dir);
  numbers.insert(1);
  std::uint32_t sharers = 1;
  for (const std::uint32_t number : numbers)
    if (number != own && device_of(node_directory(data_dir, number)) == device_of(directory)) ++sharers;
  return sharers;
}

Result<> occupy_directory(const fs::path& directory) {
  if (auto allowed = check_rights(directory); !allowed) return allowed;
  std::error_code error;
  fs::create_directories(directory, error);
  if (!error) fs::remove(directory / left_mark, error);
  if (error) return fail(ErrorCode::storage_failed, describe_unusable(directory, error));
  if (directory_number(directory) > 1)
    if (auto synced = storage::log::sync_directory(directory.parent_path()); !synced) return synced;
  return storage::log::sync_directory(directory);
}

void vacate_directory(const fs::path& directory) { const std::ofstream mark(directory / left_mark); }

}  // namespace starling::runtime
