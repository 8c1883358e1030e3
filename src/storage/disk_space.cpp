#include "storage/disk_space.hpp"

#include <sys/statvfs.h>

#include <cerrno>

namespace starling::storage {

std::optional<DiskSpace> measure_disk(std::filesystem::path path) {
  struct statvfs disk {};
  for (; statvfs(path.empty() ? "." : path.c_str(), &disk) != 0; path = path.parent_path())
    if (errno != ENOENT || !path.has_relative_path()) return std::nullopt;
  if (disk.f_blocks == 0) return std::nullopt;
  return DiskSpace{.free_bytes = disk.f_bavail * disk.f_frsize,
                   .out_of_inodes = disk.f_files > 0 && disk.f_favail == 0};
}

}  // namespace starling::storage
