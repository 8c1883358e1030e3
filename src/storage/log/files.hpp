#pragma once

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "storage/disk_space.hpp"
#include "storage/reserve.hpp"

namespace starling::storage::log {

/// An open file of the log. Errors are `disk_full` or `storage_failed`. Any threads may read and evict at once.
class File : public ResizableFile {
 public:
  /// Fills `to` completely, or fails.
  virtual Result<> read(std::uint64_t at, std::span<char> to) = 0;
  /// The same, but leaves the page cache as it is, and reads sectors instead of pages.
  virtual Result<> read_uncached(std::uint64_t at, std::span<char> to) { return read(at, to); }
  /// Fills `to` from the page cache, or returns false. A file system that cannot tell waits for the disk.
  virtual Result<bool> try_read(std::uint64_t at, std::span<char> to) = 0;
  /// Starts reading ahead without waiting. Returns false if the bytes are already cached.
  virtual bool fetch(std::uint64_t at, std::uint64_t size) = 0;
  /// Drops durable bytes from the page cache.
  virtual void evict(std::uint64_t at, std::uint64_t size) = 0;
  /// Writes all bytes. After an error, part of them may have been written.
  virtual Result<> write(std::uint64_t at, BytesView bytes) = 0;
  /// Returns how many bytes the disk is known to sync without a pause that requests would notice.
  virtual std::uint64_t quick_bytes() const { return UINT64_MAX; }
};

/// The directory of a log: the system's (disk_files.hpp), or one that can fail (sim/vfs/log_files.hpp).
class Files {
 public:
  virtual ~Files() = default;

  virtual Result<std::vector<std::string>> names() = 0;
  /// Opens a file, creating it if necessary.
  virtual Result<std::unique_ptr<File>> open(const std::string& name) = 0;
  virtual Result<> remove(const std::string& name) = 0;
  /// Renames atomically, replacing `to`.
  virtual Result<> rename(const std::string& from, const std::string& to) = 0;
  /// Makes creations, removals and renames durable.
  virtual Result<> sync_names() = 0;
  /// Fails unless the name leads to a file of at least `bytes`, and to `opened` if that is not null.
  virtual Result<> check(const std::string& /*name*/, const File* /*opened*/, std::uint64_t /*bytes*/) { return {}; }
  virtual DiskSpace space() { return unlimited_space; }
};

/// Returns the whole content of a file.
Result<Bytes> read_all(File& file);
Result<bool> has_file(Files& files, const std::string& name);
/// Returns the numbers of the files with this prefix, ascending.
Result<std::vector<std::uint32_t>> file_numbers(Files& files, std::string_view prefix);
/// Removes the files whose name is one of `kinds`, or one of them followed by a number.
Result<> remove_files(Files& files, std::initializer_list<std::string_view> kinds);

/// Replaces a small file atomically and durably, adding a checksum.
Result<> replace_checksummed(Files& files, const std::string& name, Bytes content);
/// Returns the content of such a file: `not_found` if it is missing, `storage_failed` if it is damaged.
Result<Bytes> read_checksummed(Files& files, const std::string& name);

}  // namespace starling::storage::log
