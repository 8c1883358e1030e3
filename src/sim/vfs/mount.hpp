#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.hpp"
#include "sim/vfs/file_system.hpp"
#include "sim/vfs/troubles.hpp"

namespace starling::sim::vfs {

/// A file system that SQLite can open files on, by name(), and a log engine (log_files.hpp), for as long as this object
/// lives. All that is opened on it must be closed before it goes.
class Mount {
 public:
  Mount();
  ~Mount();
  Mount(const Mount&) = delete;
  Mount& operator=(const Mount&) = delete;

  const std::string& name() const;

  FileSystem& files() { return files_; }
  const FileSystem& files() const { return files_; }
  Troubles& troubles() { return troubles_; }

  /// Begins a call: says whether it goes wrong, and how.
  std::optional<Mishap> begin(Call call);
  /// Takes from a write what does not fit on the disk. False if that is anything.
  bool cut_to_what_fits(BytesView& bytes, std::uint64_t at, const File& file) const;

  /// The process is gone at once. What it had open takes no part in anything any more: it may only be closed.
  void kill_process() { ++life_; }
  /// The number of the process that has it.
  std::uint64_t life() const { return life_; }
  /// The process and the power are gone.
  void lose_power(Fate fate);
  /// Another disk is put in, in the place of this one.
  void replace(FileSystem files);

  /// So many bytes fit on the disk; what is there stays.
  std::uint64_t capacity = ~std::uint64_t{0};
  /// For the log engine: the most files, and whether overwriting needs free space, as on btrfs.
  std::uint64_t inodes = ~std::uint64_t{0};
  bool copy_on_write = false;
  std::uint64_t quick_bytes = UINT64_MAX;  ///< see storage::log::File
  /// For the log engine: tells whether the page cache has the bytes of a read. Unset: always.
  std::function<bool()> is_cached;
  std::uint64_t bytes_read = 0;  ///< by the log engine
  /// In the moment before each call.
  std::function<void()> on_call;

 private:
  struct Registration;
  struct OpenFile;

  FileSystem files_;
  Troubles troubles_;
  std::uint64_t life_{};
  std::unique_ptr<Registration> registration_;
};

}  // namespace starling::sim::vfs
