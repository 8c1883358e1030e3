#pragma once

#include <cstdint>
#include <string>

#include "cli/backup/export.hpp"
#include "cli/exit_code.hpp"
#include "cli/session.hpp"

/// backup and restore: all that a cluster holds, with what tells writes apart.
namespace starling::cli {

struct BackupArguments {
  std::string directory;
  std::uint64_t rate{};  ///< bytes per second; 0: as fast as pages come
  std::string older;     ///< directory of a backup whose files are shared where they are the same
};
ExitCode take_backup(Session& session, const BackupArguments& arguments);
ExitCode verify_backup(Session& session, const std::string& directory);

struct RestoreArguments {
  std::string directory;
  Buckets buckets;
  std::string prefix;  ///< of keys
  bool replace{};      ///< what was written or deleted since gives way
  bool yes{};          ///< said beforehand to what would be asked
};
ExitCode restore_backup(Session& session, const RestoreArguments& arguments);

}  // namespace starling::cli
