#pragma once

#include <chrono>
#include <cstdint>
#include <ctime>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "backup/file.hpp"
#include "backup/keys.hpp"
#include "starling/buckets.hpp"

namespace starling::backup {

/// In format 1 a chunk is in the file of its own partition. Since format 2 it precedes its key in the same file.
inline constexpr int backup_format = 2;
/// Marks a backup with deadlines, atomic keys or bucket defaults, so that older programs refuse it. Its files keep
/// format 2.
inline constexpr int extended_format = 3;
/// Likewise marks a backup in which atomic keys have receipts or hold Redis collections, or that has compressed values
/// or a compression setting, or items.
inline constexpr int receipts_format = 4;
/// Likewise marks an incremental backup.
inline constexpr int incremental_format = 5;
/// Marks an encrypted backup, full or incremental, and its files.
inline constexpr int encrypted_format = 6;
/// Marks a backup with atomic items, which may also be incremental or encrypted.
inline constexpr int atomic_items_format = 7;
/// Likewise marks a backup with blocks of core/shared_contexts.hpp.
inline constexpr int shared_contexts_format = 8;

class ArchiveReader;
class ArchiveWriter;

struct Counts {
  std::uint64_t keys{};  ///< plain keys with a value
  std::uint64_t deleted{};
  std::uint64_t bytes{};         ///< of the files
  std::uint64_t atomic{};        ///< keys; a full backup has a file for them, unless there are none
  std::uint64_t items{};         ///< with a value; deleted ones are in `deleted`
  std::uint64_t atomic_items{};  ///< so many of `atomic`

  std::uint64_t all_keys() const { return keys + atomic - atomic_items; }
  std::uint64_t all_items() const { return items + atomic_items; }
  friend bool operator==(const Counts&, const Counts&) = default;
};

using DefaultsByBucket = std::map<std::string, api::BucketDefaults>;

/// The content of backup.json.
struct Metadata {
  int format{};
  std::string cluster;
  std::uint64_t epoch{};
  std::uint32_t replicas{};
  std::uint32_t partitions{};
  std::vector<std::string> members{};
  std::string begun;    ///< every write acknowledged before is in the backup, unless r < r_needed
  std::string ended{};  ///< empty until the backup is finished
  Counts counts{};
  std::size_t users{};                             ///< in users.json, which is absent if there are none
  std::string users_checksum{};                    ///< of that file
  DefaultsByBucket buckets{};                      ///< once loaded, with every field set
  std::map<std::string, std::string> checksums{};  ///< by file name; none before release 0.5.0
  std::uint32_t r{};         ///< replicas read of each key; 0: not recorded, as before release 0.5.0
  std::uint32_t r_needed{};  ///< to find every write acknowledged at a default level
  /// The backup that an incremental one continues.
  struct Base {
    std::string path;  ///< relative to this backup's directory
    std::string begun;
    std::string id;
  };
  std::optional<Base> base{};
  security::Fingerprints recipients{};  ///< of the public keys that the files are encrypted to
  FileKeys keys{};                      ///< that this run was given; never saved
  bool collections{};                   ///< some file has an item, live or deleted; saved before that file is
  /// See backup/version_lead.hpp.
  std::chrono::milliseconds version_lead{};
  std::uint64_t sequence{};  ///< the place of a scheduled backup among those of its directory; 0 for any other
  bool streamed{};           ///< written as an archive, which announces its large values
  /// If one is set, the files come from or go to that archive, and the directory is only a name for messages.
  std::shared_ptr<ArchiveReader> input{};
  std::shared_ptr<ArchiveWriter> output{};

  /// Returns a hash that identifies a finished backup with its chain.
  std::string id() const;
  bool may_lack_writes() const { return r < r_needed; }
  bool finished() const { return !ended.empty(); }
  bool encrypted() const { return format == encrypted_format || !recipients.empty(); }
  /// Returns whether this run cannot read the records.
  bool locked() const { return encrypted() && !keys.decrypts(); }
};

bool last_write_wins(const DefaultsByBucket& defaults, std::string_view bucket);
bool has_atomic_items(const DefaultsByBucket& defaults, std::string_view bucket);
/// Returns the buckets whose compression is off.
std::set<std::string, std::less<>> uncompressed_buckets(const DefaultsByBucket& defaults);
bool same_defaults(const api::BucketDefaults& one, const api::BucketDefaults& other);

/// Returns whether a backup was started in the directory.
bool holds_backup(const std::filesystem::path& directory);
Outcome<Metadata> load_metadata(const std::filesystem::path& directory);
/// Decodes the text of backup.json. `path` names it in errors.
Outcome<Metadata> parse_metadata(std::string_view text, const std::string& path);
/// Writes backup.json atomically and syncs the directory.
Outcome<> save_metadata(const std::filesystem::path& directory, const Metadata& metadata);
/// Stages a file of a backup with the owner and mode of the file that it replaces, or else of backup.json.
Outcome<File> stage_backup_file(const std::filesystem::path& path, const Metadata& metadata);

/// Save and load the bucket defaults of an encrypted backup, which backup.json omits. They do nothing for others.
Outcome<> save_encrypted_buckets(const std::filesystem::path& directory, Metadata& metadata);
Outcome<> load_encrypted_buckets(const std::filesystem::path& directory, Metadata& metadata);

/// Returns a time like "2026-01-31 08:15:00 UTC". These sort in chronological order.
std::string format_utc(std::time_t time);
/// Undoes format_utc(). Returns 0 for any other text.
std::time_t parse_utc(const std::string& text);

}  // namespace starling::backup
