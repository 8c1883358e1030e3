#include "backup/private_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "backup/file.hpp"

namespace starling::backup {
namespace {

bool write_durably(int descriptor, std::string_view content) {
  while (!content.empty()) {
    const ssize_t written = write(descriptor, content.data(), content.size());
    if (written < 0 && errno != EINTR) return false;
    if (written > 0) content.remove_prefix(static_cast<std::size_t>(written));
  }
  return fsync(descriptor) == 0;
}

bool name_without_overwriting(const std::string& temporary, const std::string& path) {
  if (renameat2(AT_FDCWD, temporary.c_str(), AT_FDCWD, path.c_str(), RENAME_NOREPLACE) == 0) return true;
  // NFS and some other file systems lack the flag.
  return (errno == EINVAL || errno == ENOSYS) && link(temporary.c_str(), path.c_str()) == 0;
}

Outcome<> sync_directory_of(const std::string& path) {
  auto directory = File::open(std::filesystem::path(path).parent_path() / ".", "re");
  return directory ? directory->sync() : Outcome<>();  // a directory can be writable but not readable
}

}  // namespace

Outcome<> create_private_file(const std::string& path, std::string_view content) {
  std::string temporary = path + ".part-XXXXXX";
  const int descriptor = mkostemp(temporary.data(), O_CLOEXEC);
  if (descriptor < 0) return file_error(path, "written");
  Outcome<> created;
  if (!write_durably(descriptor, content) || !name_without_overwriting(temporary, path))
    created = errno == EEXIST ? usage_error(path + " exists and is not overwritten: name a new file")
                              : file_error(path, "written");
  close(descriptor);
  unlink(temporary.c_str());
  return created ? sync_directory_of(path) : created;
}

std::string follow_links(const std::string& path) {
  std::error_code error;
  const std::string target = std::filesystem::is_symlink(path, error) ? std::filesystem::canonical(path, error) : "";
  return target.empty() ? path : target;
}

Outcome<> replace_private_file(const std::string& path, const std::string& replacement) {
  struct stat old {};
  const bool same_owner = stat(path.c_str(), &old) == 0 && lchown(replacement.c_str(), old.st_uid, old.st_gid) == 0;
  if (same_owner && (old.st_mode & 0777) == 0640) fchmodat(AT_FDCWD, replacement.c_str(), 0640, AT_SYMLINK_NOFOLLOW);
  if (std::rename(replacement.c_str(), path.c_str()) != 0) return file_error(path, "replaced");
  return sync_directory_of(path);
}

}  // namespace starling::backup
