#pragma once

#include "backup/backup.hpp"
#include "backup/backup_reader.hpp"
#include "backup/name_set.hpp"

namespace starling::backup {

/// Returns the error of an exact restore from a backup with this fault.
std::unexpected<Failure> exact_refusal(const ChainLink& backup, std::string_view fault);
/// Reads a whole chain, and returns its selected keys. Fails unless it proves the absence of all others.
Outcome<NameSet> saved_names(const Chain& chain, const RestoreOptions& options, Observer& observer);
/// Visits the selected keys that the cluster has and `names` lacks, without values, until the visitor returns false.
Outcome<> visit_extra_keys(const Environment& environment, NameSet& names, const RestoreOptions& options,
                           const BackupReader::Visitor& visitor);

}  // namespace starling::backup
