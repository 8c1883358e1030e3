#pragma once

#include <cstdint>
#include <ctime>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "backup/environment.hpp"
#include "starling/buckets.hpp"

namespace starling::backup {

struct Counts {
  std::uint64_t keys{};  ///< client keys with a value
  std::uint64_t deleted{};
  std::uint64_t bytes{};   ///< of the files
  std::uint64_t atomic{};  ///< keys; a full backup has a file for them, unless there are none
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

  /// Returns a hash that identifies a finished backup with its chain.
  std::string id() const;
  bool may_lack_writes() const { return r < r_needed; }
  bool finished() const { return !ended.empty(); }
};

bool last_write_wins(const DefaultsByBucket& defaults, std::string_view bucket);
bool same_defaults(const api::BucketDefaults& one, const api::BucketDefaults& other);

/// Returns whether a backup was started in the directory.
bool holds_backup(const std::filesystem::path& directory);
Outcome<Metadata> load_metadata(const std::filesystem::path& directory);
/// Writes backup.json atomically and syncs the directory.
Outcome<> save_metadata(const std::filesystem::path& directory, const Metadata& metadata);

/// Returns a time like "2026-01-31 08:15:00 UTC". These sort in chronological order.
std::string format_utc(std::time_t time);
/// Undoes format_utc(). Returns 0 for any other text.
std::time_t parse_utc(const std::string& text);

}  // namespace starling::backup
