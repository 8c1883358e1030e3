#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>

namespace starling::storage {

struct DiskSpace {
  std::uint64_t free_bytes{};  ///< available to unprivileged users
  bool out_of_inodes{};
};

/// Stands in for a file system that does not report its free space.
inline constexpr DiskSpace unlimited_space{.free_bytes = std::uint64_t{1} << 62};

/// Measures the file system that holds `path`, or would hold it. Returns nullopt if it reports no size.
std::optional<DiskSpace> measure_disk(std::filesystem::path path);

}  // namespace starling::storage
