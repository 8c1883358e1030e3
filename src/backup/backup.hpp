#pragma once

#include "backup/metadata.hpp"

namespace starling::backup {

struct BackupOptions {
  std::string directory;
  std::uint64_t rate{};  ///< bytes per second; 0: unlimited
  std::string share;     ///< an older backup, to whose unchanged files this one links
  bool resume{};         ///< continues an unfinished backup of any age
};
/// Takes a backup, or continues an unfinished one. Succeeds only if every value in it is readable.
Outcome<Metadata> take_backup(const Environment& environment, const BackupOptions& options);

/// Reads a whole backup. Succeeds only if it is finished and every value in it is readable.
Outcome<Metadata> verify_backup(const std::string& directory, Observer& observer);

struct RestoreOptions {
  std::string directory;
  Buckets buckets;
  std::string prefix;
  bool replace{};  ///< undoes later writes and deletes
  /// Whether to add the saved users that the cluster lacks. Unset: only in a full restore into another cluster that has
  /// no users, so that a removed user never returns by accident.
  std::optional<bool> users;
};
/// Counts the keys of a restore by their Fate. A key that failed is in no count.
struct RestoreCounts {
  std::uint64_t restored{}, unchanged{}, kept{}, atomic_kept{}, deleted{}, expired{}, removed{};
  friend bool operator==(const RestoreCounts&, const RestoreCounts&) = default;
};
/// Restores the selected keys into the cluster with this id, and fills `counts` even if it fails. Of a damaged backup
/// it restores what is readable, then fails.
Outcome<> restore_backup(const Environment& environment, const Metadata& metadata, const RestoreOptions& options,
                         const std::string& cluster_id, RestoreCounts& counts);
/// Sets the saved defaults of the selected buckets, and reports each difference. Without `replace` it only fills in
/// what another cluster lacks.
Outcome<> restore_buckets(const Environment& environment, const Metadata& metadata, const RestoreOptions& options,
                          const std::string& cluster);
/// Adds saved users to the cluster with this id, and reports what became of each. Never changes an existing user.
Outcome<> restore_users(const Environment& environment, const Metadata& metadata, const RestoreOptions& options,
                        const std::string& cluster);

}  // namespace starling::backup
