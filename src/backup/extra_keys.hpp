#pragma once

#include "backup/backup.hpp"
#include "backup/backup_reader.hpp"

namespace starling::backup {

/// Visits the selected keys that the cluster has and the backup lacks, without values, until the visitor returns false.
/// Reads the whole backup first, and visits nothing unless that is complete and undamaged.
Outcome<> visit_extra_keys(const Environment& environment, const Chain& chain, const RestoreOptions& options,
                           const BackupReader::Visitor& visitor);

}  // namespace starling::backup
