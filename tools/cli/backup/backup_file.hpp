#pragma once

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/backup/export_file.hpp"
#include "starling/backup.hpp"

/// The file of one partition in a backup. docs/backup.md describes it.
namespace starling::cli {

struct BackupCounts {
  std::uint64_t keys{};     ///< that have a value; the pieces of large values are none
  std::uint64_t deleted{};  ///< that had one
  std::uint64_t bytes{};    ///< of the file
  BackupCounts& operator+=(const BackupCounts& other);
  friend bool operator==(const BackupCounts&, const BackupCounts&) = default;
};

struct CloseFile {
  void operator()(std::FILE* file) const { std::fclose(file); }
};
using OwnedFile = std::unique_ptr<std::FILE, CloseFile>;

std::filesystem::path partition_file(const std::filesystem::path& directory, std::uint32_t partition);

/// Writes it. It takes its name once it is whole and on the disk.
class BackupWriter {
 public:
  static Done<BackupWriter> create(const std::filesystem::path& directory, std::uint32_t partition);
  Done<void> write(const std::vector<api::StoredKey>& keys);
  Done<BackupCounts> finish();

 private:
  BackupWriter(std::filesystem::path path, OwnedFile file) : path_(std::move(path)), file_(std::move(file)) {}
  Done<void> write_block(std::string_view bytes);
  std::unexpected<std::string> failed() const;

  std::filesystem::path path_;
  OwnedFile file_;
  BackupCounts counts_;
  std::uint64_t sum_{};  ///< of all blocks so far
};

/// Reads it, and notices whatever is not as it was written.
class BackupReader {
 public:
  static Done<BackupReader> open(const std::filesystem::path& directory, std::uint32_t partition);
  /// The keys of the next block; none: that was all, and it is whole.
  Done<std::optional<std::vector<api::StoredKey>>> next();
  const BackupCounts& counts() const { return counts_; }

 private:
  BackupReader(std::filesystem::path path, OwnedFile file, std::uint64_t bytes)
      : path_(std::move(path)), file_(std::move(file)), file_bytes_(bytes) {}
  Done<std::string> read_block();
  std::unexpected<std::string> damaged(std::string_view how) const;

  std::filesystem::path path_;
  OwnedFile file_;
  std::uint64_t file_bytes_;
  BackupCounts counts_;
  std::uint64_t sum_{};
};

/// Reads a whole partition, and tells what was in it.
Done<BackupCounts> read_partition(const std::filesystem::path& directory, std::uint32_t partition,
                                  const std::function<void(api::StoredKey)>& take);

/// Where an older backup has the same file, both are one on the disk, if it can be. Backups are never changed.
void share_with(const std::filesystem::path& older, const std::filesystem::path& directory, std::uint32_t partition);

/// Of the key and its states.
std::size_t bytes_of(const api::StoredKey& key);
/// The cluster keeps it for itself: a piece of a large value, or what is known of it.
bool is_of_cluster(const api::StoredKey& key);

}  // namespace starling::cli
