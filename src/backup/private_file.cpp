#include "backup/private_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/limits.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <cstring>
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

/// Makes an extended attribute equal to that of `original`, which may lack it.
bool copy_attribute(const std::string& original, int descriptor, const char* name) {
  const auto value_of = [name](auto get, auto file) {
    std::string value(XATTR_SIZE_MAX, '\0');
    value.resize(static_cast<std::size_t>(std::max<ssize_t>(0, get(file, name, value.data(), value.size()))));
    return value;
  };
  const std::string wanted = value_of(getxattr, original.c_str());
  if (wanted == value_of(fgetxattr, descriptor)) return true;
  return (wanted.empty() ? fremovexattr(descriptor, name)
                         : fsetxattr(descriptor, name, wanted.data(), wanted.size(), 0)) == 0;
}

}  // namespace

Outcome<> copy_access(const std::string& original, int descriptor) {
  struct stat old {};
  struct stat ours {};
  if (stat(original.c_str(), &old) != 0) return errno == ENOENT ? Outcome<>() : file_error(original, "read");
  // Only differences are set, because some file systems refuse these calls. The mode is last: the others change it.
  bool kept = fstat(descriptor, &ours) == 0 && ((ours.st_uid == old.st_uid && ours.st_gid == old.st_gid) ||
                                                fchown(descriptor, old.st_uid, old.st_gid) == 0);
  for (const char* name : {"system.posix_acl_access", "system.nfs4_acl", "security.selinux"})
    kept = kept && copy_attribute(original, descriptor, name);
  if (kept && fstat(descriptor, &ours) == 0 &&
      (ours.st_mode == old.st_mode || fchmod(descriptor, old.st_mode & 07777) == 0))
    return {};
  return local_error(
      fmt::format("{} is not rewritten, because its owner {}, group {} and permissions cannot be kept: {}. "
                  "Run the command as that owner with that group, or as root",
                  original, old.st_uid, old.st_gid, std::strerror(errno)));
}

Outcome<> create_private_file(const std::string& path, std::string_view content, const std::string& replaces) {
  std::string temporary = path + ".part-XXXXXX";
  const int descriptor = mkostemp(temporary.data(), O_CLOEXEC);
  if (descriptor < 0) return file_error(path, "written");
  Outcome<> created = copy_access(replaces, descriptor);
  if (created && (!write_durably(descriptor, content) || !name_without_overwriting(temporary, path)))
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

Outcome<> install_replacement(const std::string& path, const std::string& replacement) {
  if (std::rename(replacement.c_str(), path.c_str()) != 0) return file_error(path, "replaced");
  return sync_directory_of(path);
}

Outcome<> rewrite_file(const std::string& path, std::string_view content) {
  const std::string target = follow_links(path);
  const std::string staged = fmt::format("{}.new-{}", target, getpid());
  auto written = create_private_file(staged, content, target);
  if (!written) return written;
  written = install_replacement(target, staged);
  if (!written) unlink(staged.c_str());
  return written;
}

}  // namespace starling::backup
