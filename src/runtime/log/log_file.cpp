#include "runtime/log/log_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

namespace starling::runtime {

namespace {

bool same_file(const struct stat& one, const struct stat& other) {
  return one.st_dev == other.st_dev && one.st_ino == other.st_ino;
}

}  // namespace

LogFile::LogFile() : terminal_(isatty(STDERR_FILENO) == 1) {
  struct stat file {};
  if (fstat(STDERR_FILENO, &file) != 0 || !S_ISREG(file.st_mode) || file.st_nlink == 0) return;
  std::error_code unknown;
  path_ = std::filesystem::read_symlink("/proc/self/fd/2", unknown).string();
}

bool LogFile::terminal_is_gone() const { return terminal_ && isatty(STDERR_FILENO) == 0; }

std::optional<Result<std::string>> LogFile::reopen() const {
  struct stat before {};
  if (path_.empty() || fstat(STDERR_FILENO, &before) != 0) return {};
  const int file = open(path_.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, before.st_mode & 0777);
  if (file < 0)
    return fail(
        ErrorCode::denied,
        fmt::format("cannot open the log {}: {}. Logging continues in the previous file, which may have been moved",
                    path_, std::strerror(errno)));
  // With `> kvnode.log 2>&1` stdout would keep the old file on the disk.
  struct stat out {};
  const bool both = fstat(STDOUT_FILENO, &out) == 0 && same_file(out, before);
  dup2(file, STDERR_FILENO);
  if (both) dup2(file, STDOUT_FILENO);
  close(file);
  return path_;
}

}  // namespace starling::runtime
