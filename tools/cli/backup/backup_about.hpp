#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "cli/backup/backup_file.hpp"

namespace starling::cli {

/// What a backup says of itself, in a file of its own beside those of the partitions.
struct BackupAbout {
  std::string cluster;  ///< its id
  std::uint64_t epoch{};
  std::uint32_t replicas{};
  std::uint32_t partitions{};
  std::vector<std::string> members;  ///< their names
  std::string begun;                 ///< in UTC. What was acknowledged before is there
  std::string ended;                 ///< empty: not yet
  BackupCounts counts;               ///< once it has ended

  bool whole() const { return !ended.empty(); }
};

/// True for a directory that a backup was begun in.
bool holds_backup(const std::filesystem::path& directory);
Done<BackupAbout> load_about(const std::filesystem::path& directory);
/// It is on the disk then, with all files of the directory that were written before.
Done<void> save_about(const std::filesystem::path& directory, const BackupAbout& about);

/// "2026-01-31 08:15:00 UTC"
std::string utc_now();

}  // namespace starling::cli
