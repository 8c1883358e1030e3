#include "runtime/disk/convert_storage.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <memory>
#include <random>
#include <system_error>
#include <utility>

#include "runtime/disk/storage_location.hpp"
#include "storage/log/disk_files.hpp"
#include "storage/sqlite/file_lock.hpp"

namespace starling::runtime {

namespace {

namespace fs = std::filesystem;
using Opened = Result<std::unique_ptr<storage::Engine>>;

constexpr const char* unfinished_suffix = ".converting";
constexpr const char* left_suffix = ".converted";

const char* word_of(EngineKind kind) { return kind == EngineKind::log ? "log" : "sqlite"; }

std::string file_of(EngineKind kind) { return kind == EngineKind::log ? log_directory : storage::SqliteOptions{}.file; }

class Conversion {
 public:
  Conversion(const Settings& settings, EngineKind to, const storage::CopyProgress& progress)
      : settings_(settings),
        to_(to),
        from_(to == EngineKind::log ? EngineKind::sqlite : EngineKind::log),
        progress_(progress) {}

  Result<std::string> run() {
    std::error_code ignored;
    if (engine_of(settings_) == to_ && fs::exists(path(file_of(to_)), ignored))
      return fmt::format("nothing to do: {} has its data in the engine \"{}\"", settings_.node.data_dir.native(),
                         word_of(to_));
    if (!fs::exists(path(file_of(from_)), ignored))
      return fail(ErrorCode::invalid,
                  fmt::format("there is no data in {} to convert", settings_.node.data_dir.native()));
    const auto copied = copy();
    if (!copied) return std::unexpected(copied.error());
    if (auto placed = exchange(); !placed) return std::unexpected(std::move(placed.error()));
    return fmt::format(
        "{} has its data in the engine \"{}\" from now on: {} rows and {} hints, compared with those "
        "before. These are kept as {}{}, to be removed when you like",
        settings_.node.data_dir.native(), word_of(to_), copied->rows, copied->hints, file_of(from_), left_suffix);
  }

 private:
  fs::path path(const std::string& file) const { return settings_.node.data_dir / file; }
  std::string unfinished() const { return file_of(to_) + unfinished_suffix; }

  /// Without a reserve: the other engine has one, and a conversion that finds no room ends.
  Opened open(EngineKind kind, const std::string& file) {
    if (kind == EngineKind::sqlite) {
      storage::SqliteOptions options = sqlite_options(settings_);
      options.file = file;
      options.reserve_bytes = 0;
      return storage::SqliteEngine::open(options);
    }
    auto files = storage::log::open_disk_files(path(file));
    if (!files) return std::unexpected(std::move(files.error()));
    std::random_device device;
    auto options = log_options(settings_, std::uint64_t{device()} << 32 | device());
    options.reserve_bytes = 0;
    return storage::LogEngine::open(*std::move(files), options);
  }

  /// Closes both at its end.
  Result<storage::Copied> copy() {
    const auto from = open(from_, file_of(from_));
    if (!from) return std::unexpected(from.error());
    auto to = open(to_, unfinished());
    const auto fits = to ? storage::can_be_copied_to(**from, **to) : false;
    if (!fits || !*fits) {
      to = {};
      remove_unfinished();
      to = open(to_, unfinished());
    }
    if (!to) return std::unexpected(to.error());
    auto copied = storage::copy_engine(**from, **to, progress_);
    if (!copied && copied.error().code == ErrorCode::disk_full) {
      to = {};
      remove_unfinished();
    }
    return copied;
  }

  void remove_unfinished() const {
    std::error_code ignored;
    fs::remove_all(path(unfinished()), ignored);
    remove_beside(unfinished());
  }
  /// What SQLite's engine has beside its file, which is whole without it.
  void remove_beside(const std::string& file) const {
    std::error_code ignored;
    for (const char* end : {"-wal", "-shm", "-reserve", storage::lock_suffix}) fs::remove(path(file + end), ignored);
  }

  /// A directory that has both counts as one of SQLite. So the moment in which the new engine takes over is that in
  /// which the file of SQLite gets its name, or another one.
  Result<> exchange() {
    std::error_code why;
    if (fs::exists(path(unfinished() + "-wal"), why) && fs::file_size(path(unfinished() + "-wal"), why) != 0)
      return fail(ErrorCode::storage_failed, "SQLite could not work its log into the copy");
    fs::remove_all(path(file_of(to_)), why);
    if (!why) fs::rename(path(unfinished()), path(file_of(to_)), why);
    auto done = why ? failed(why) : storage::log::sync_directory(settings_.node.data_dir);
    if (!done) return done;
    const fs::path left = path(file_of(from_) + left_suffix);
    fs::remove_all(left, why);
    if (!why) fs::rename(path(file_of(from_)), left, why);
    remove_beside(file_of(from_));
    remove_beside(unfinished());
    return why ? failed(why) : storage::log::sync_directory(settings_.node.data_dir);
  }

  static Result<> failed(const std::error_code& why) {
    return fail(ErrorCode::storage_failed, fmt::format("the copy could not be put in its place: {}", why.message()));
  }

  const Settings& settings_;
  EngineKind to_;
  EngineKind from_;
  const storage::CopyProgress& progress_;
};

}  // namespace

Result<std::string> convert_storage(const Settings& settings, EngineKind to, const storage::CopyProgress& progress) {
  return Conversion(settings, to, progress).run();
}

}  // namespace starling::runtime
