#pragma once

#include <filesystem>
#include <functional>
#include <vector>

#include "backup/block_file.hpp"
#include "backup/core/catalog.hpp"
#include "backup/core/row_index.hpp"
#include "backup/file_summary.hpp"

/// The file of one partition in a backup. docs/reference/formats.md describes the format.
namespace starling::backup {

/// As a partition's number, names the file of all atomic keys.
inline constexpr std::uint32_t atomic_file = UINT32_MAX;

std::filesystem::path partition_path(const std::filesystem::path& directory, std::uint32_t partition);

/// Writes a file under a temporary name, and renames it once it is complete and durable.
class PartitionWriter {
 public:
  static Outcome<PartitionWriter> create(const std::filesystem::path& path, const Metadata& metadata);
  /// `may_share`: the backup's format allows shared contexts.
  Outcome<> write(const std::vector<Record>& records, bool may_share);
  /// An encrypted file ends with a note of the summary and the index.
  Outcome<> finish(const FileSummary& summary);
  std::uint64_t bytes() { return blocks_.file().position(); }

 private:
  PartitionWriter(std::filesystem::path path, BlockWriter blocks)
      : path_(std::move(path)), blocks_(std::move(blocks)) {}

  void write_index_part(const Record& record);
  /// Writes the last part, with the list of the others.
  void write_index(Record record);

  std::filesystem::path path_;
  BlockWriter blocks_;
  Bytes index_;
  std::vector<RowIndex::Part> parts_;
};

/// Calls `visit` for each record whose checksum matches, until it returns false. Returns the size of the file.
/// Without a private key, an encrypted file is only checked.
Outcome<std::uint64_t> read_partition(const std::filesystem::path& directory, const Metadata& metadata,
                                      std::uint32_t partition,
                                      const std::function<bool(const Record&, Location)>& visit);
/// Returns whether a whole file is readable, as far as the keys can tell.
bool is_undamaged(const std::filesystem::path& directory, const Metadata& metadata, std::uint32_t partition);
/// Reads only the index at the end of a file. Fails unless the file ends with its recorded checksum, if it has one.
Outcome<RowIndex> read_index(const std::filesystem::path& path, const Metadata& metadata);
/// Reads one of the earlier parts that such an index lists.
Outcome<RowIndex> read_index_part(const std::filesystem::path& path, const Metadata& metadata,
                                  const RowIndex::Part& part);
/// Reads a chunk's record again that read_partition() has visited.
Outcome<Record> read_record(const std::filesystem::path& directory, const Location& location);

/// Replaces a file by a hard link to that in the `older` backup, if both have the same content and recipients, and the
/// file system allows it.
void share_file(const std::filesystem::path& older, const std::filesystem::path& directory, const Metadata& metadata,
                std::uint32_t partition);

}  // namespace starling::backup
