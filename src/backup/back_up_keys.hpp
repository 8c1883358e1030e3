#pragma once

#include "backup/backup.hpp"
#include "backup/backup_reader.hpp"

namespace starling::backup {

/// Saves the files of keys that the backup lacks, and checks each through `reader`. Raises the format if they need it.
Outcome<> back_up_keys(const Environment& environment, const BackupOptions& options, const Chain& base,
                       Metadata& metadata, BackupReader& reader);

}  // namespace starling::backup
