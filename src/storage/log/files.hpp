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

/// An open file of the log. What goes wrong is `disk_full`, or `storage_failed` for everything else.
class File : public ResizableFile {
 public:
  /// As many as `to` has room for, or an error.
  virtual Result<> read(std::uint64_t at, std::span<char> to) = 0;
  /// These bytes are going to be read. Asks the disk for them without waiting; false if they are in memory.
  virtual bool fetch(std::uint64_t at, std::uint64_t size) = 0;
  /// These bytes are on the disk, and the system has better use for the memory that it keeps them in.
  virtual void evict(std::uint64_t at, std::uint64_t size) = 0;
  /// Some of them may be there after an error.
  virtual Result<> write(std::uint64_t at, BytesView bytes) = 0;
};

/// The directory of a log: the system's (disk_files.hpp), or one that can fail (sim/vfs/log_files.hpp).
class Files {
 public:
  virtual ~Files() = default;

  virtual Result<std::vector<std::string>> names() = 0;
  /// Creates it where it is missing.
  virtual Result<std::unique_ptr<File>> open(const std::string& name) = 0;
  virtual Result<> remove(const std::string& name) = 0;
  /// In one step. What had the new name is gone.
  virtual Result<> rename(const std::string& from, const std::string& to) = 0;
  /// Which names there are is on the disk.
  virtual Result<> sync_names() = 0;
  virtual DiskSpace space() { return unlimited_space; }
};

/// Returns the whole content of a file.
Result<Bytes> read_all(File& file);
Result<bool> has_file(Files& files, const std::string& name);
/// Returns the numbers of the files with this prefix, ascending.
Result<std::vector<std::uint32_t>> file_numbers(Files& files, std::string_view prefix);
/// Removes the files whose name is one of `kinds`, or one of them followed by a number.
Result<> remove_files(Files& files, std::initializer_list<std::string_view> kinds);

/// Replaces a small file atomically, adding a checksum. The new name is durable after Files::sync_names().
Result<> replace_checksummed(Files& files, const std::string& name, Bytes content);
/// Returns the content of such a file: `not_found` if it is missing, `storage_failed` if it is damaged.
Result<Bytes> read_checksummed(Files& files, const std::string& name);

}  // namespace starling::storage::log
