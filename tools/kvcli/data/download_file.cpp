#include "kvcli/data/download_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "backup/private_file.hpp"
#include "base/hash.hpp"

namespace starling::cli {
namespace {

namespace fs = std::filesystem;

/// Deletes the partial downloads of the key's earlier values.
void remove_others(const fs::path& part, const std::string& beginning) {
  std::error_code ignored;
  const fs::path directory = part.has_parent_path() ? part.parent_path() : fs::path(".");
  for (const fs::directory_entry& each : fs::directory_iterator(directory, ignored)) {
    const std::string name = each.path().filename().string();
    const std::size_t digits = name.starts_with(beginning) ? name.size() - beginning.size() : 0;
    if (digits == 16 && name.find_first_not_of("0123456789abcdef", beginning.size()) == name.npos &&
        name != part.filename().string())
      fs::remove(each.path(), ignored);
  }
}

}  // namespace

Done<DownloadFile> DownloadFile::open(const std::string& path, std::string_view value) {
  DownloadFile download;
  std::error_code missing;  // the file usually does not exist yet
  const fs::path real = fs::canonical(path, missing);
  download.path_ = missing ? fs::path(path) : real;
  const fs::file_status status = fs::status(download.path_, missing);
  if (fs::is_directory(status)) return std::unexpected(fmt::format("{} is a directory", path));
  if (fs::exists(status) && !fs::is_regular_file(status)) {
    download.file_.reset(std::fopen(path.c_str(), "we"));
    if (!download.file_) return download.failed();
    return download;
  }
  if (!fs::exists(status) && fs::is_symlink(path, missing))
    return std::unexpected(fmt::format("{} is a link to a file that does not exist: name that file", path));
  const std::string beginning = download.path_.filename().string() + ".part-";
  download.part_ = download.path_;
  download.part_.replace_filename(beginning + fmt::format("{:016x}", hash64(value)));
  // The partial file gets the target's owner, so it must not be a link to any other file.
  if (fs::hard_link_count(download.part_, missing) > 1 && !missing) download.discard();
  const int descriptor = ::open(download.part_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC,
                                fs::exists(status) ? 0600 : 0666);
  if (descriptor >= 0) download.file_.reset(fdopen(descriptor, "a"));
  if (!download.file_) return download.failed();
  if (flock(fileno(download.file_.get()), LOCK_EX | LOCK_NB) != 0)
    return std::unexpected(fmt::format("another kvcli is writing {}", path));
  if (value.empty() && ftruncate(fileno(download.file_.get()), 0) != 0) return download.failed();
  download.bytes_ = value.empty() ? 0 : fs::file_size(download.part_, missing);
  if (const auto copied = backup::copy_access(download.path_, descriptor); !copied) {
    if (download.bytes_ == 0) download.discard();
    return std::unexpected(copied.error().error.message);
  }
  remove_others(download.part_, beginning);
  return download;
}

Done<void> DownloadFile::write(std::string_view piece) {
  if (std::fwrite(piece.data(), 1, piece.size(), file_.get()) != piece.size() || std::fflush(file_.get()) != 0)
    return failed();
  bytes_ += piece.size();
  return {};
}

Done<void> DownloadFile::finish() {
  if (std::fflush(file_.get()) != 0) return failed();
  if (part_.empty()) return {};
  // Again, because writing clears the set-user-ID bit, and the target may have changed meanwhile.
  if (const auto copied = backup::copy_access(path_, fileno(file_.get())); !copied)
    return std::unexpected(copied.error().error.message);
  if (fsync(fileno(file_.get())) != 0 && errno != EINVAL && errno != EROFS) return failed();
  if (std::rename(part_.c_str(), path_.c_str()) != 0) return failed();
  return {};
}

void DownloadFile::discard() {
  std::error_code ignored;
  if (!part_.empty()) fs::remove(part_, ignored);
  bytes_ = 0;
}

std::unexpected<std::string> DownloadFile::failed() const {
  return std::unexpected(fmt::format("{} cannot be written: {}", path_.string(), std::strerror(errno)));
}

}  // namespace starling::cli
