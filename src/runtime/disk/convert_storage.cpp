#include "runtime/disk/convert_storage.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <memory>
#include <random>
#include <system_error>
#include <utility>

#include "runtime/disk/directory_access.hpp"
#include "runtime/disk/storage_location.hpp"
#include "storage/log/disk_files.hpp"
#include "storage/sqlite/file_lock.hpp"

namespace starling::runtime {

namespace {

namespace fs = std::filesystem;
using Opened = Result<std::unique_ptr<storage::Engine>>;

constexpr const char* unfinished_suffix = ".converting";
constexpr const char* retired_suffix = ".converted";

const char* engine_name(EngineKind kind) { return kind == EngineKind::log ? "log" : "sqlite"; }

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
    const std::string& directory = settings_.node.data_dir.native();
    std::string verified;
    if (auto owned = check_owner(path(file_of(from_))); !owned) return std::unexpected(std::move(owned.error()));
    if (auto single = check_single_engine(directory); !single) {
      if (!copy_is_installed()) return std::unexpected(std::move(single.error()));
    } else if (!fs::exists(path(file_of(from_)), ignored)) {
      if (!fs::exists(path(file_of(to_)), ignored))
        return fail(ErrorCode::invalid, fmt::format("there is no data in {} to convert", directory));
      return fmt::format("nothing to do: {} already uses the engine \"{}\"", directory, engine_name(to_));
    } else {
      const auto copied = copy();
      if (!copied) return std::unexpected(copied.error());
      if (auto installed = install_copy(); !installed) return std::unexpected(std::move(installed.error()));
      verified = fmt::format(": {} rows and {} hints copied and verified", copied->rows, copied->hints);
    }
    const std::string retired = unused_retired_name();
    if (auto renamed = rename_durably(file_of(from_), retired); !renamed)
      return std::unexpected(std::move(renamed.error()));
    return fmt::format("{} now uses the engine \"{}\"{}. The original is kept as {} and can be deleted", directory,
                       engine_name(to_), verified, retired);
  }

 private:
  fs::path path(const std::string& file) const { return settings_.node.data_dir / file; }
  std::string unfinished() const { return file_of(to_) + unfinished_suffix; }

  /// Opens an engine without a disk reserve: on a full disk the conversion just fails.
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

  /// Copies the data under a temporary name, resuming an earlier attempt, and closes both engines.
  Result<storage::Copied> copy() {
    const auto from = open(from_, file_of(from_));
    if (!from) return std::unexpected(from.error());
    auto to = open(to_, unfinished());
    const auto resumable = to ? storage::can_be_copied_to(**from, **to) : false;
    if (!resumable || !*resumable) {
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
    remove_side_files(unfinished());
  }
  /// Removes the auxiliary files of a closed SQLite database.
  void remove_side_files(const std::string& file) const {
    std::error_code ignored;
    for (const char* end : {"-wal", "-shm", "-reserve", storage::lock_suffix}) fs::remove(path(file + end), ignored);
  }

  bool has_content(const std::string& file) const {
    std::error_code error;
    return !fs::is_empty(path(file), error) && !error;
  }

  Result<> install_copy() const {
    if (has_content(unfinished() + "-wal"))
      return fail(ErrorCode::storage_failed, "SQLite could not checkpoint the copy; check the disk and convert again");
    return rename_durably(unfinished(), file_of(to_));
  }

  /// Returns whether both engines hold the same boot of the same node, as after a crash between the two renames.
  bool copy_is_installed() {
    if (!has_content(file_of(from_)) || !has_content(file_of(to_))) return false;
    const auto from = open(from_, file_of(from_));
    const auto to = open(to_, file_of(to_));
    if (!from || !to) return false;
    const auto original = (*from)->load_records();
    const auto copied = (*to)->load_records();
    return original && copied && !original->empty() && *original == *copied;
  }

  /// Returns a name for the original that does not overwrite the original of an earlier conversion.
  std::string unused_retired_name() const {
    std::string name = file_of(from_) + retired_suffix;
    std::error_code ignored;
    for (int number = 2; fs::exists(path(name), ignored); ++number)
      name = fmt::format("{}{}.{}", file_of(from_), retired_suffix, number);
    return name;
  }

  Result<> rename_durably(const std::string& from, const std::string& to) const {
    std::error_code error;
    fs::rename(path(from), path(to), error);
    if (!error && has_content(from + "-wal")) fs::rename(path(from + "-wal"), path(to + "-wal"), error);
    if (error)
      return fail(ErrorCode::storage_failed,
                  fmt::format("cannot rename {} to {}: {}", path(from).native(), to, error.message()));
    remove_side_files(from);
    return storage::log::sync_directory(settings_.node.data_dir);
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
