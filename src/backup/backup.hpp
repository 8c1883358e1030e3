#pragma once

#include "backup/chain.hpp"
#include "backup/core/fate.hpp"
#include "backup/selection.hpp"

namespace starling::backup {

struct BackupOptions {
  std::string directory{};
  std::uint64_t rate{};               ///< bytes per second; 0: unlimited
  std::string share{};                ///< an older backup, to whose unchanged files this one links
  bool resume{};                      ///< continues an unfinished backup of any age
  std::optional<std::string> base{};  ///< an older backup, since which only the changes are saved
  FileKeys keys{};                    ///< the public keys to encrypt to, if any
  std::uint64_t sequence{};           ///< see Metadata::sequence
};
/// Returns the cluster's ring. Fails if the node has none yet.
Outcome<api::RingInfo> ring_to_back_up(const Environment& environment);
/// Takes a backup, or continues an unfinished one. Succeeds only if every value in it is readable.
Outcome<Metadata> take_backup(const Environment& environment, const BackupOptions& options);
/// Writes a full backup as a tar archive. Of the options, `rate` and `keys` apply.
Outcome<Metadata> stream_backup(const Environment& environment, BackupOptions options, File output);

/// Reads a whole chain, and returns the newest manifest with the chain's totals. Succeeds only if it is finished and
/// every value in it is readable. Of a locked backup it checks only the checksums, and counts only the bytes.
Outcome<Metadata> verify_backup(const Chain& chain, Observer& observer);

struct RestoreOptions : Selection {
  std::string directory;
  RestoreMode mode{};
  bool dry_run{};
  /// Values with a deadline live at least this long, even if it has passed. Zero: for ever.
  std::optional<std::chrono::milliseconds> min_ttl;
  bool keep_defaults{};
  /// Whether to add the saved users that the cluster lacks. Unset: only in a full restore into another cluster that has
  /// no users, so that a removed user never returns by accident.
  std::optional<bool> users;
};
/// Counts the keys and items of a restore by their Fate. A key that failed is in no count.
struct FateCounts {
  std::uint64_t created{}, changed{}, unchanged{}, kept{}, atomic_kept{}, deleted{}, expired{}, removed{};
  std::uint64_t atomic_outliving{};
  std::uint64_t restored() const { return created + changed; }
  friend bool operator==(const FateCounts&, const FateCounts&) = default;
};
/// Counts keys and items together.
struct RestoreCounts : FateCounts {
  FateCounts items;  ///< the items alone
};
/// Restores the selected keys into the cluster with this id, and fills `counts` even if it fails. Of a damaged backup
/// it restores what is readable, then fails; an exact restore changes nothing then.
///
/// From an archive it writes as it reads, but deletes nothing unless the whole archive is undamaged. The chain gets the
/// finished manifest, if there is one.
Outcome<> restore_backup(const Environment& environment, Chain& chain, const RestoreOptions& options,
                         const std::string& cluster_id, RestoreCounts& counts);
/// Sets the saved defaults of the selected buckets, and reports each difference. Unless the mode overwrites keys, it
/// only fills in what another cluster lacks. An exact restore also removes later defaults.
Outcome<> restore_buckets(const Environment& environment, const Metadata& metadata, const RestoreOptions& options,
                          const std::string& cluster);
/// Adds saved users to the cluster with this id, and reports what became of each. Never changes an existing user.
Outcome<> restore_users(const Environment& environment, const Metadata& metadata, const RestoreOptions& options,
                        const std::string& cluster);

}  // namespace starling::backup
