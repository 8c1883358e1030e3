#pragma once

#include "backup/backup.hpp"

namespace starling::backup {

struct RotationOptions {
  std::filesystem::path directory;
  std::size_t keep{};        ///< undamaged chains; at least 1
  std::size_t increments{};  ///< after each full backup
  std::uint64_t rate{};      ///< as in BackupOptions
  FileKeys keys;
};

/// Takes the next backup of a schedule, and deletes the surplus chains both before and after it. Returns the new
/// backup. A chain that cannot be deleted is reported to the observer.
Outcome<ChainLink> rotate_backups(const Environment& environment, const RotationOptions& options);

}  // namespace starling::backup
