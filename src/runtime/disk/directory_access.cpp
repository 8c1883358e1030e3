#include "runtime/disk/directory_access.hpp"

#include <fmt/format.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <string>

#include "storage/sqlite/sqlite_engine.hpp"

namespace starling::runtime {

namespace {

namespace fs = std::filesystem;

std::string name_of(uid_t user) {
  const passwd* known = getpwuid(user);
  return known != nullptr ? known->pw_name : fmt::format("the user with number {}", user);
}

Error refused(const fs::path& directory, const fs::path& in_the_way, int why) {
  const std::string beginning = fmt::format("the data directory {} cannot be written", directory.native());
  if (why == EROFS) return {ErrorCode::denied, beginning + ": its file system is mounted read-only"};
  struct stat file {};
  stat(in_the_way.c_str(), &file);
  if (file.st_uid == geteuid())
    return {ErrorCode::denied, fmt::format("{}: the mode of {} forbids it. Run: chmod u+rwX {}", beginning,
                                           in_the_way.native(), in_the_way.native())};
  const std::string owner = name_of(file.st_uid);
  const std::string user = name_of(geteuid());
  const std::string way_out =
      in_the_way == directory || in_the_way.parent_path() == directory
          ? fmt::format("run it as {}, or run: chown -R {} {}", owner, user, directory.native())
          : fmt::format("make the directory and give it to {}, or choose another for node.data_dir", user);
  return {ErrorCode::denied, fmt::format("{}: {} belongs to {}, and kvnode runs as {}. Either {}", beginning,
                                         in_the_way.native(), owner, user, way_out)};
}

}  // namespace

Result<> check_rights(const fs::path& directory) {
  std::error_code ignored;
  fs::path wanted = fs::absolute(directory, ignored);
  if (!wanted.has_filename()) wanted = wanted.parent_path();  // "data/"
  fs::path there = wanted;
  while (there.has_relative_path() && !fs::exists(there, ignored)) there = there.parent_path();
  if (!fs::is_directory(there, ignored))
    return fail(ErrorCode::denied,
                fmt::format("the data directory {} cannot be made: {} is a file", wanted.native(), there.native()));
  if (access(there.c_str(), W_OK | X_OK) != 0) return std::unexpected(refused(wanted, there, errno));
  if (there != wanted) return {};
  for (const char* end : {"", "-wal", "-shm"}) {
    const fs::path file = there / (storage::SqliteOptions{}.file + end);
    if (fs::exists(file, ignored) && access(file.c_str(), R_OK | W_OK) != 0)
      return std::unexpected(refused(wanted, file, errno));
  }
  return {};
}

Result<> check_owner(const fs::path& path) {
  struct stat file {};
  if (stat(path.c_str(), &file) != 0 || file.st_uid == geteuid()) return {};
  return fail(ErrorCode::denied,
              fmt::format("{} belongs to {}, who could not open the new files: run this command as that user",
                          path.native(), name_of(file.st_uid)));
}

void tighten_permissions(const fs::path& directory) {
  std::error_code error;
  const auto tighten = [](const fs::path& path) {
    std::error_code ignored;
    if ((fs::status(path, ignored).permissions() & (fs::perms::group_all | fs::perms::others_all)) != fs::perms::none)
      fs::permissions(path, fs::perms::group_all | fs::perms::others_all, fs::perm_options::remove, ignored);
  };
  bool only_ours = true;
  for (fs::recursive_directory_iterator entry(directory, error), end; !error && entry != end; entry.increment(error)) {
    if (entry.depth() > 0 || entry->path().filename().native().starts_with("starling.")) {
      tighten(entry->path());
    } else {
      only_ours = false;
      entry.disable_recursion_pending();
    }
  }
  if (only_ours && !error) tighten(directory);
}

}  // namespace starling::runtime
