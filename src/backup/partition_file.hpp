#pragma once

#include <filesystem>
#include <functional>
#include <vector>

#include "backup/core/catalog.hpp"
#include "backup/core/row_index.hpp"
#include "backup/file.hpp"

/// The file of one partition in a backup. docs/backup-reference.md describes the format.
namespace starling::backup {

/// In format 1 a chunk is in the file of its own partition. Since format 2 it precedes its key in the same file.
inline constexpr int backup_format = 2;
/// Marks a backup with deadlines, atomic keys or bucket defaults, so that older programs refuse it. Its files keep
/// format 2.
inline constexpr int extended_format = 3;
/// Likewise marks a backup in which atomic keys have receipts.
inline constexpr int receipts_format = 4;
/// Likewise marks an incremental backup.
inline constexpr int incremental_format = 5;

/// As a partition's number, names the file of all atomic keys.
inline constexpr std::uint32_t atomic_file = UINT32_MAX;

std::filesystem::path partition_path(const std::filesystem::path& directory, std::uint32_t partition);

/// Writes a file under a temporary name, and renames it once it is complete and durable.
class PartitionWriter {
 public:
  static Outcome<PartitionWriter> create(const std::filesystem::path& path);
  Outcome<> write(const std::vector<Record>& records);
  Outcome<> finish();

 private:
  PartitionWriter(std::filesystem::path path, File file) : path_(std::move(path)), file_(std::move(file)) {}
  void write_block(std::string_view bytes);

  std::filesystem::path path_;
  File file_;
  std::uint64_t checksum_{};  ///< of all blocks so far
};

/// Calls `visit` for each record whose checksum matches, until it returns false. Returns the size of the file.
Outcome<std::uint64_t> read_partition(const std::filesystem::path& directory, int format, std::uint32_t partition,
                                      const std::function<bool(const Record&, Location)>& visit);
/// Returns the checksum with which a file ends, which covers all of it; empty if the file cannot be read.
std::string last_checksum(const std::filesystem::path& path);
/// Reads only the index at the end of a file. Fails unless the file ends with `checksum`, if that is given.
Outcome<RowIndex> read_index(const std::filesystem::path& path, std::string_view checksum = {});
/// Reads one record again that read_partition() has visited.
Outcome<Record> read_record(const std::filesystem::path& directory, const Location& location);

/// Replaces `path` by a hard link to `older` if both have the same content and the file system allows it.
void share_file(const std::filesystem::path& older, const std::filesystem::path& path);

}  // namespace starling::backup
