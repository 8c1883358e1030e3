#include "storage/log/eraser.hpp"

#include <algorithm>

#include "base/ensure.hpp"
#include "base/planted.hpp"
#include "storage/log/file_names.hpp"

namespace starling::storage::log {

Result<EraseFilesAnswer> erase_step(Store& store, FreeSpace& space, const EraseFiles& erase) {
  constexpr std::uint64_t step_bytes = std::uint64_t{1024} * 1024;  // requests wait for each step
  Log& log = store.log();
  ensure(erase.through <= log.newest(), "a position is one that the log has had");
  if (log.oldest() <= erase.through) {
    auto done = log.newest() == erase.through ? space.seal() : Result<>{};
    // One segment at most, or the step could go on into the copies.
    if (done) done = space.compact(std::min(step_bytes, space.left_of_oldest()));
    return done.transform([] { return EraseFilesAnswer{}; });
  }

  // Recycled files and saved indexes outlive the segments that their contents are from.
  auto done = planted(Bug::recycled_not_erased) ? store.sync() : space.seal();
  if (done && !planted(Bug::index_not_erased)) done = store.remove_outdated_indexes();
  if (done && erase.deletes_damaged) done = remove_files(store.files(), {damaged_prefix});
  if (done) done = store.files().sync_names();
  const auto damaged = done ? file_numbers(store.files(), damaged_prefix) : std::unexpected(done.error());
  if (!damaged) return std::unexpected(damaged.error());
  if (!damaged->empty()) return EraseFilesAnswer{.done = true, .obstacle = keeps_damaged_files};
  return EraseFilesAnswer{.done = true, .erased_through = log.oldest() - 1};
}

}  // namespace starling::storage::log
