#include "storage/log/disk_files.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>
#include <algorithm>
#include <atomic>
#include <mutex>
#include <optional>

#include <array>
#include <cerrno>
#include <chrono>
#include <system_error>
#include <tuple>
#include <utility>

#include "storage/deleted_file.hpp"
#include "storage/descriptor.hpp"
#include "storage/disk_work.hpp"

namespace starling::storage::log {

namespace {

namespace fs = std::filesystem;

std::unexpected<Error> failed(const char* what, const fs::path& path, int why) {
  const bool full = why == ENOSPC || why == EDQUOT;
  return fail(full ? ErrorCode::disk_full : ErrorCode::storage_failed,
              fmt::format("{} {}: {}", what, path.native(), std::generic_category().message(why)));
}

/// Returns the error of a failed sync. It has lost data, so even ENOSPC is fatal.
std::unexpected<Error> lost(const fs::path& path, int why) {
  auto error = failed("cannot sync", path, why);
  error.error().code = ErrorCode::storage_failed;
  return error;
}

class DiskFile final : public File {
 public:
  DiskFile(Descriptor file, fs::path path) : file_(std::move(file)), path_(std::move(path)) {}

  Result<std::uint64_t> size() override {
    struct stat known {};
    if (fstat(file_.number(), &known) != 0) return failed("cannot stat", path_, errno);
    return static_cast<std::uint64_t>(known.st_size);
  }

  Result<> read(std::uint64_t at, std::span<char> to) override {
    while (!to.empty()) {
      const ssize_t got = pread(file_.number(), to.data(), to.size(), static_cast<off_t>(at));
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return failed("cannot read", path_, errno);
      if (got == 0) return fail(ErrorCode::storage_failed, fmt::format("{} is too short", path_.native()));
      to = to.subspan(static_cast<std::size_t>(got));
      at += static_cast<std::uint64_t>(got);
    }
    return {};
  }

  /// Leaves all trouble to read(): not every file system has direct I/O.
  Result<> read_uncached(std::uint64_t at, std::span<char> to) override {
    std::call_once(direct_opened_, [&] {  // not by its path, since a recycled file has been renamed
      direct_.emplace(::open(fmt::format("/proc/self/fd/{}", file_.number()).c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC));
    });
    const std::size_t sector = sector_bytes_;
    const std::size_t lead = at % sector;
    const std::size_t size = (lead + to.size() + sector - 1) / sector * sector;
    std::size_t space = size + sector;
    const auto buffer = std::make_unique_for_overwrite<char[]>(space);
    void* aligned = buffer.get();
    std::align(sector, size, aligned, space);
    const ssize_t got = pread(direct_->number(), aligned, size, static_cast<off_t>(at - lead));
    if (got < 0 && errno == EINVAL) sector_bytes_ = 4096;
    if (std::cmp_less(got, lead + to.size())) return read(at, to);
    std::copy_n(static_cast<const char*>(aligned) + lead, to.size(), to.begin());
    return {};
  }

  Result<bool> try_read(std::uint64_t at, std::span<char> to) override {
    if (has_nowait_) {
      const iovec all{.iov_base = to.data(), .iov_len = to.size()};
      const ssize_t got = preadv2(file_.number(), &all, 1, static_cast<off_t>(at), RWF_NOWAIT);
      if (std::cmp_equal(got, to.size())) return true;
      if (got >= 0 || errno == EAGAIN) {  // only some kernels have started the read by now
        posix_fadvise(file_.number(), static_cast<off_t>(at), static_cast<off_t>(to.size()), POSIX_FADV_WILLNEED);
        return false;
      }
      has_nowait_ = errno != EOPNOTSUPP;
    }
    auto done = read(at, to);
    return done ? Result<bool>(true) : std::unexpected(std::move(done.error()));
  }

  bool fetch(std::uint64_t at, std::uint64_t size) override {
    char byte{};
    const iovec one{.iov_base = &byte, .iov_len = 1};
    if (preadv2(file_.number(), &one, 1, static_cast<off_t>(at), RWF_NOWAIT) >= 0 || errno != EAGAIN) return false;
    return posix_fadvise(file_.number(), static_cast<off_t>(at), static_cast<off_t>(size), POSIX_FADV_WILLNEED) == 0;
  }

  void evict(std::uint64_t at, std::uint64_t size) override {
    posix_fadvise(file_.number(), static_cast<off_t>(at), static_cast<off_t>(size), POSIX_FADV_DONTNEED);
  }

  /// Splits large writes, and starts the writeback of each piece while the next is copied. Writeback errors surface at
  /// the next sync.
  Result<> write(std::uint64_t at, BytesView bytes) override {
    constexpr std::size_t piece_bytes = 256 * 1024;
    unsynced_bytes_ += bytes.size();
    while (!bytes.empty()) {
      const std::size_t piece = bytes.size() < 2 * piece_bytes ? bytes.size() : piece_bytes - at % piece_bytes;
      const ssize_t put = pwrite(file_.number(), bytes.data(), piece, static_cast<off_t>(at));
      if (put < 0 && errno == EINTR) continue;
      if (put < 0) return failed("cannot write to", path_, errno);
      bytes.remove_prefix(static_cast<std::size_t>(put));
      if (!bytes.empty()) sync_file_range(file_.number(), static_cast<off_t>(at), put, SYNC_FILE_RANGE_WRITE);
      at += static_cast<std::uint64_t>(put);
    }
    return {};
  }

  Result<> grow(std::uint64_t size) override {
    const int why = posix_fallocate(file_.number(), 0, static_cast<off_t>(size));
    return why == 0 ? Result<>{} : failed("cannot allocate space for", path_, why);
  }

  Result<> truncate(std::uint64_t size) override {
    return ftruncate(file_.number(), static_cast<off_t>(size)) == 0 ? Result<>{}
                                                                    : failed("cannot resize", path_, errno);
  }

  Result<> sync() override {
    constexpr std::chrono::duration<double> quick_sync = std::chrono::milliseconds(50);
    const auto bytes = static_cast<double>(unsynced_bytes_.exchange(0));
    const auto began = std::chrono::steady_clock::now();
    if (fdatasync(file_.number()) != 0) return lost(path_, errno);
    const auto took = std::chrono::steady_clock::now() - began + std::chrono::microseconds(1);
    disk_work.add_sync(took);
    // A quick sync of a few bytes shows only that the disk is at least so fast.
    const auto at_this_rate = static_cast<std::uint64_t>(bytes * (quick_sync / took));
    if (took > quick_sync || at_this_rate > quick_bytes_) quick_bytes_ = at_this_rate;
    return {};
  }

  std::uint64_t quick_bytes() const override { return quick_bytes_; }

  int descriptor() const { return file_.number(); }

 private:
  Descriptor file_;
  fs::path path_;
  std::once_flag direct_opened_;
  std::optional<Descriptor> direct_;
  std::atomic<std::size_t> sector_bytes_ = 512;
  std::atomic<bool> has_nowait_ = true;
  std::atomic<std::uint64_t> unsynced_bytes_ = 0;
  std::atomic<std::uint64_t> quick_bytes_ = 0;
};

class DiskFiles final : public Files {
 public:
  DiskFiles(std::array<Descriptor, 2> locks, fs::path directory)
      : locks_(std::move(locks)), directory_(std::move(directory)) {}

  Result<std::vector<std::string>> names() override {
    std::vector<std::string> names;
    std::error_code why;
    fs::directory_iterator entry(directory_, why);
    for (; !why && entry != fs::directory_iterator(); entry.increment(why))
      names.push_back(entry->path().filename().native());
    if (why) return failed("cannot list", directory_, why.value());
    return names;
  }

  Result<std::unique_ptr<File>> open(const std::string& name) override {
    const fs::path path = directory_ / name;
    Descriptor file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644));
    if (file.number() < 0) return failed("cannot open", path, errno);
    fcntl(file.number(), F_SETFL, O_NOATIME);  // Reads are cheaper. Only the file's owner may ask for it.
    return std::make_unique<DiskFile>(std::move(file), path);
  }

  Result<> remove(const std::string& name) override {
    const fs::path path = directory_ / name;
    return unlink(path.c_str()) == 0 ? Result<>{} : failed("cannot remove", path, errno);
  }

  Result<> rename(const std::string& from, const std::string& to) override {
    const fs::path path = directory_ / from;
    return ::rename(path.c_str(), (directory_ / to).c_str()) == 0 ? Result<>{} : failed("cannot rename", path, errno);
  }

  Result<> sync_names() override { return sync_directory(directory_); }

  /// Asks for no times: the kernel would then log a new one with the next write, which slows its sync.
  Result<> check(const std::string& name, const File* opened, std::uint64_t bytes) override {
    const fs::path path = directory_ / name;
    struct statx named {};
    if (statx(AT_FDCWD, path.c_str(), 0, STATX_INO | STATX_SIZE, &named) != 0)
      return means_deleted(errno) ? file_deleted(path) : Result<>{};
    if (named.stx_size < bytes) return file_deleted(path);
    struct statx ours {};
    if (opened == nullptr ||
        statx(static_cast<const DiskFile*>(opened)->descriptor(), "", AT_EMPTY_PATH, STATX_INO, &ours) != 0)
      return {};
    const auto id = [](const struct statx& file) {
      return std::tuple(file.stx_dev_major, file.stx_dev_minor, file.stx_ino);
    };
    return id(named) == id(ours) ? Result<>{} : file_deleted(path);
  }

  DiskSpace space() override { return measure_disk(directory_).value_or(unlimited_space); }

 private:
  std::array<Descriptor, 2> locks_;
  fs::path directory_;
};

}  // namespace

Result<> sync_directory(const fs::path& directory) {
  const Descriptor opened(open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return opened.number() >= 0 && fsync(opened.number()) == 0 ? Result<>{} : lost(directory, errno);
}

Result<std::unique_ptr<Files>> open_disk_files(const fs::path& directory) {
  std::error_code why;
  fs::create_directories(directory, why);
  if (why) return failed("cannot create", directory, why.value());
  // A killed process may have created the directory without syncing its parent.
  if (auto kept = sync_directory(fs::absolute(directory).parent_path()); !kept)
    return std::unexpected(std::move(kept.error()));
  const fs::path path = directory / "lock";
  Descriptor lock(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644));
  if (lock.number() < 0) return failed("cannot open", path, errno);
  // The lock file can be deleted, so the directory is locked too. Older releases and NFS know only the file's lock.
  Descriptor whole(open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  const auto take = [](const Descriptor& one) { return flock(one.number(), LOCK_EX | LOCK_NB) == 0; };
  if (take(lock) && (take(whole) || errno != EWOULDBLOCK))
    return std::make_unique<DiskFiles>(std::array{std::move(lock), std::move(whole)}, directory);
  if (errno != EWOULDBLOCK) return failed("cannot lock", path, errno);
  return fail(ErrorCode::denied, fmt::format("{} is in use by another process: stop that one, or give this node a data "
                                             "directory of its own",
                                             directory.native()));
}

}  // namespace starling::storage::log
