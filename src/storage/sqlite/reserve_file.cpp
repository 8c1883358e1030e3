#include "storage/sqlite/reserve_file.hpp"

#include <fcntl.h>
#include <sqlite3.h>

#include <cerrno>

#include "base/ensure.hpp"
#include "storage/descriptor.hpp"

namespace starling::storage {

namespace {

class ReserveFile final : public ResizableFile {
 public:
  /// Pads the name with zeros, because a VFS reads URI parameters past its end.
  ReserveFile(const std::filesystem::path& path, const std::string& vfs)
      : name_(path.native() + std::string(3, '\0')), vfs_(sqlite3_vfs_find(vfs.empty() ? nullptr : vfs.c_str())) {
    ensure(vfs_ != nullptr, "the VFS is registered");
    if (open() && vfs.empty()) plain_ = Descriptor(::open(path.c_str(), O_RDWR | O_CLOEXEC));
  }
  ~ReserveFile() override {
    if (memory_) file()->pMethods->xClose(file());
  }

  /// Returns 0 if the size is unknown.
  Result<std::uint64_t> size() override {
    sqlite3_int64 bytes = 0;
    const bool known = memory_ && file()->pMethods->xFileSize(file(), &bytes) == SQLITE_OK;
    return static_cast<std::uint64_t>(known ? bytes : 0);
  }

  /// Uses fallocate where the file system has it. Otherwise SQLite writes to each block.
  Result<> grow(std::uint64_t bytes) override {
    auto wanted = static_cast<sqlite3_int64>(bytes);
    if (plain_.number() >= 0) {
      const auto from = static_cast<off_t>(size().value());
      const bool allocated = fallocate(plain_.number(), 0, from, wanted - from) == 0;
      if (allocated || errno != EOPNOTSUPP) return resized(allocated);
    }
    return resized(open() && file()->pMethods->xFileControl(file(), SQLITE_FCNTL_SIZE_HINT, &wanted) == SQLITE_OK);
  }

  Result<> truncate(std::uint64_t bytes) override {
    return resized(!memory_ || file()->pMethods->xTruncate(file(), static_cast<sqlite3_int64>(bytes)) == SQLITE_OK);
  }

  Result<> sync() override { return resized(file()->pMethods->xSync(file(), SQLITE_SYNC_NORMAL) == SQLITE_OK); }

 private:
  static Result<> resized(bool done) {
    return done ? Result<>{} : fail(ErrorCode::disk_full, "cannot resize the reserve");
  }
  sqlite3_file* file() { return reinterpret_cast<sqlite3_file*>(memory_.get()); }

  /// Opens the file as a super-journal, on which SQLite takes no lock.
  bool open() {
    if (memory_) return true;
    constexpr int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_SUPER_JOURNAL;
    memory_ = std::make_unique<char[]>(static_cast<std::size_t>(vfs_->szOsFile));
    if (vfs_->xOpen(vfs_, name_.c_str(), file(), flags, nullptr) != SQLITE_OK) {
      memory_.reset();
      return false;
    }
    int chunk_bytes = 4096;  // The Unix VFS ignores size hints without a chunk size.
    file()->pMethods->xFileControl(file(), SQLITE_FCNTL_CHUNK_SIZE, &chunk_bytes);
    return true;
  }

  std::string name_;
  sqlite3_vfs* vfs_;
  std::unique_ptr<char[]> memory_;  ///< null until the file is open
  Descriptor plain_;                ///< the same file, with the default VFS
};

}  // namespace

Reserve open_sqlite_reserve(const std::filesystem::path& file, const std::string& vfs) {
  return Reserve::open(std::make_unique<ReserveFile>(file, vfs)).value();
}

}  // namespace starling::storage
