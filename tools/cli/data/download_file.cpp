#include "cli/data/download_file.hpp"

#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "base/hash.hpp"

namespace starling::cli {
namespace {

namespace fs = std::filesystem;

/// What interrupted commands have left of earlier values of the key.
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

Done<ArrivingFile> ArrivingFile::open(const std::string& path, std::string_view value) {
  ArrivingFile arriving;
  std::error_code missing;  // a file that is not there yet is what is expected
  const fs::path real = fs::canonical(path, missing);
  arriving.path_ = missing ? fs::path(path) : real;
  const fs::file_status status = fs::status(arriving.path_, missing);
  if (fs::is_directory(status)) return std::unexpected(fmt::format("{} is a directory", path));
  if (fs::exists(status) && !fs::is_regular_file(status)) {
    arriving.file_.reset(std::fopen(path.c_str(), "we"));
    if (!arriving.file_) return arriving.failed();
    return arriving;
  }
  const std::string beginning = arriving.path_.filename().string() + ".part-";
  arriving.part_ = arriving.path_;
  arriving.part_.replace_filename(beginning + fmt::format("{:016x}", hash64(value)));
  arriving.file_.reset(std::fopen(arriving.part_.c_str(), "ae"));
  if (!arriving.file_) return arriving.failed();
  if (flock(fileno(arriving.file_.get()), LOCK_EX | LOCK_NB) != 0)
    return std::unexpected(fmt::format("another kvcli is writing {}", path));
  if (value.empty() && ftruncate(fileno(arriving.file_.get()), 0) != 0) return arriving.failed();
  arriving.bytes_ = value.empty() ? 0 : fs::file_size(arriving.part_, missing);
  if (fs::exists(status)) fs::permissions(arriving.part_, status.permissions(), missing);
  remove_others(arriving.part_, beginning);
  return arriving;
}

Done<void> ArrivingFile::write(std::string_view piece) {
  if (std::fwrite(piece.data(), 1, piece.size(), file_.get()) != piece.size() || std::fflush(file_.get()) != 0)
    return failed();
  bytes_ += piece.size();
  return {};
}

Done<void> ArrivingFile::finish() {
  if (std::fflush(file_.get()) != 0) return failed();
  if (part_.empty()) return {};
  if (fsync(fileno(file_.get())) != 0 && errno != EINVAL && errno != EROFS) return failed();
  if (std::rename(part_.c_str(), path_.c_str()) != 0) return failed();
  return {};
}

void ArrivingFile::discard() {
  std::error_code ignored;
  if (!part_.empty()) fs::remove(part_, ignored);
  bytes_ = 0;
}

std::unexpected<std::string> ArrivingFile::failed() const {
  return std::unexpected(fmt::format("{} cannot be written: {}", path_.string(), std::strerror(errno)));
}

}  // namespace starling::cli
