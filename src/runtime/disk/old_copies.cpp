#include "runtime/disk/old_copies.hpp"

#include <fmt/format.h>

#include <system_error>
#include <vector>

#include "storage/log/disk_files.hpp"

namespace starling::runtime {

void erase_old_copies(const std::filesystem::path& directory, const storage::EraseFiles& erase,
                      storage::EraseFilesAnswer& answer) {
  namespace fs = std::filesystem;
  const auto fail_with = [&](std::string obstacle) { answer = {.done = true, .obstacle = std::move(obstacle)}; };
  const auto is_named = [](const std::string& name, const char* suffix) {
    return name.starts_with(std::string("starling.db") + suffix) ||
           name.starts_with(std::string("starling.log") + suffix);
  };
  std::error_code failed;
  std::vector<fs::path> copies;
  for (fs::directory_iterator entry(directory, failed); !failed && entry != end(entry); entry.increment(failed)) {
    const std::string name = entry->path().filename();
    if (is_named(name, ".damaged") && !erase.deletes_damaged) fail_with(storage::keeps_damaged_files);
    for (const char* suffix : {".converted", ".converting", ".salvaged", ".rewriting", ".damaged"})
      if (is_named(name, suffix) && (erase.deletes_damaged || !is_named(name, ".damaged")))
        copies.push_back(entry->path());
  }
  if (failed) return fail_with(fmt::format("cannot list {}: {}", directory.native(), failed.message()));
  if (copies.empty()) return;
  if (erase.through == 0) return fail_with("");
  for (const fs::path& copy : copies)
    if (fs::remove_all(copy, failed); failed)
      return fail_with(fmt::format("cannot delete {}: {}", copy.native(), failed.message()));
  if (const auto synced = storage::log::sync_directory(directory); !synced) fail_with(synced.error().message);
}

}  // namespace starling::runtime
