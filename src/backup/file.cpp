#include "backup/file.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

#include "backup/private_file.hpp"

namespace starling::backup {

Outcome<File> File::open(const std::string& path, const char* mode) {
  const int flags = *mode == 'r' ? O_RDONLY : O_WRONLY | O_CREAT | (*mode == 'a' ? O_APPEND : O_EXCL);
  const int descriptor = path == "-" ? dup(STDOUT_FILENO) : ::open(path.c_str(), flags | O_CLOEXEC, 0600);
  std::FILE* file = descriptor < 0 ? nullptr : fdopen(descriptor, *mode == 'r' ? "r" : "w");
  if (file == nullptr) return file_error(path, *mode == 'r' ? "read" : "written");
  return File(path == "-" ? "standard output" : path, file);
}

Outcome<File> File::stage(const std::string& path, const std::string& model) {
  const std::string temporary = path + ".part";
  unlink(temporary.c_str());  // an earlier one may be a link into another backup
  auto file = open(temporary, "wxe");
  const auto copied = file ? copy_access(model, file->descriptor()) : Outcome<>();
  if (copied) return file;
  unlink(temporary.c_str());
  return std::unexpected(copied.error());
}

Outcome<File> File::temporary() {
  const char* directory = std::getenv("TMPDIR");
  std::string path = std::string(directory != nullptr && *directory != 0 ? directory : "/var/tmp") + "/starling-XXXXXX";
  const int descriptor = mkostemp(path.data(), O_CLOEXEC);
  std::FILE* file = descriptor < 0 ? nullptr : fdopen(descriptor, "w+");
  if (file == nullptr) return file_error(path, "written");
  unlink(path.c_str());
  (void)std::setvbuf(file, nullptr, _IONBF, 0);
  return File(path, file);
}

Outcome<std::string> File::read(std::uint64_t offset, std::size_t bytes) {
  std::string content(bytes, '\0');
  if (fseeko(file_.get(), static_cast<off_t>(offset), SEEK_SET) != 0) return file_error(path_, "read");
  if (std::fread(content.data(), 1, bytes, file_.get()) == bytes) return content;
  return std::ferror(file_.get()) != 0 ? file_error(path_, "read") : local_error(path_ + " is truncated");
}

void File::write(std::string_view bytes) {
  if (!written_ || bytes.empty()) return;
  if (sink_ != nullptr)
    written_ = sink_->write(bytes);
  else if (std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) != bytes.size())
    written_ = file_error(path_, "written");
}

Outcome<> File::flush() {
  if (written_ && file_ && std::fflush(file_.get()) != 0) written_ = file_error(path_, "written");
  return written_;
}

Outcome<> File::sync() {
  // Pipes and terminals cannot be synced.
  if (flush() && fsync(descriptor()) != 0 && errno != EINVAL) written_ = file_error(path_, "written");
  return written_;
}

Outcome<> File::commit_as(const std::string& path) {
  if (sink_ != nullptr) return written_ ? sink_->commit() : written_;
  if (sync() && std::rename(path_.c_str(), path.c_str()) != 0) written_ = file_error(path, "written");
  return written_;
}

}  // namespace starling::backup
