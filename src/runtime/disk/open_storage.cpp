#include "runtime/disk/open_storage.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "base/hash.hpp"
#include "node/fork.hpp"
#include "node/lone_cluster.hpp"
#include "node/memory_of_cluster.hpp"
#include "runtime/disk/directory_access.hpp"
#include "runtime/disk/storage_location.hpp"
#include "storage/boot.hpp"
#include "storage/log/disk_files.hpp"
#include "storage/log/salvage_log.hpp"
#include "storage/memory/memory_engine.hpp"
#include "storage/renaming.hpp"
#include "storage/sqlite/check_mark.hpp"
#include "storage/sqlite/rewrite_file.hpp"
#include "storage/sqlite/salvage_file.hpp"

namespace starling::runtime {

namespace {

storage::CheckMark check_mark_of(const Settings& settings) {
  storage::SqliteOptions options{.directory = settings.node.data_dir};
  if (engine_of(settings) == EngineKind::log) options.file = log_directory;
  return storage::CheckMark(options);
}

/// The kernel draws an id at each start. 0 where it does not tell, and after a failure of storage: the kernel may have
/// dropped what it could not sync.
std::uint64_t machine_start(const Settings& settings) {
  if (check_mark_of(settings).is_set()) return 0;
  std::string id;
  std::getline(std::ifstream("/proc/sys/kernel/random/boot_id"), id);
  return id.empty() ? 0 : hash64(id);
}

/// A copy of a directory was made later. A disk that is moved to another machine keeps number and time.
storage::Place place_of(const Settings& settings) {
  struct statx directory {};
  if (statx(AT_FDCWD, settings.node.data_dir.c_str(), 0, STATX_INO | STATX_BTIME, &directory) != 0) return {};
  const auto& born = directory.stx_btime;
  return {.now = hash64(fmt::format("{} {}.{}", directory.stx_ino, born.tv_sec, born.tv_nsec)),
          .formerly = hash64(fmt::format("{} {}", settings.listen.peer, directory.stx_ino)),
          .machine = machine_start(settings),
          .restored = settings.restored};
}

Result<std::unique_ptr<storage::Engine>> open_file(const storage::SqliteOptions& options) {
  auto engine = storage::SqliteEngine::open(options);
  if (engine && storage::CheckMark(options).is_set())
    if (auto whole = (*engine)->check(); !whole) return std::unexpected(std::move(whole.error()));
  return engine;
}

Result<std::unique_ptr<storage::Engine>> open_log(const Settings& settings, const storage::LogEngineOptions& options) {
  auto files = storage::log::open_disk_files(settings.node.data_dir / log_directory);
  if (!files) return std::unexpected(std::move(files.error()));
  auto engine = storage::LogEngine::open(*std::move(files), options);
  if (engine && check_mark_of(settings).is_set())
    if (auto whole = (*engine)->check(); !whole) return std::unexpected(std::move(whole.error()));
  return engine;
}

/// Once: the directory remembers the name.
Result<> fork(storage::Engine& engine, const std::string& name) {
  if (name.empty()) return {};
  return storage::rename(engine, {.node = [&](NodeId node) { return node::forked(node, name); },
                                  .records = [&](const auto& records) { return node::forked(records, name); }});
}

/// True: the node was alone and had never stored anything, and its settings have named others since. To them it is new.
Result<bool> leave_lone_cluster(storage::Engine& engine, const Settings& settings, Random& random) {
  const auto& seeds = settings.cluster.seeds;
  if (seeds.empty() || settings.cluster.init != node::InitMode::automatic) return false;
  // One configuration may serve all members: the node that it names as a seed is the one that the others join.
  const std::string& ours = settings.announce.peer.empty() ? settings.listen.peer : settings.announce.peer;
  if (std::ranges::find(seeds, ours) != seeds.end()) return false;
  const auto states = engine.load_states();
  if (!states) return std::unexpected(states.error());
  if (!states->complete || !states->rows.empty()) return false;
  bool left = false;
  const auto done = storage::rename(engine, {.node = [&](NodeId) { return NodeId{random.nonzero()}; },
                                             .records =
                                                 [&](const auto& records) {
                                                   auto others = node::without_lone_cluster(records);
                                                   left = others && *others;
                                                   return others;
                                                 }});
  if (!done) return std::unexpected(done.error());
  return left;
}

Result<OpenStorage> begin_life(Result<std::unique_ptr<storage::Engine>> engine, const Settings& settings,
                               Random& random) {
  if (!engine) return std::unexpected(std::move(engine.error()));
  if (auto forked = fork(**engine, settings.cluster.fork); !forked) return std::unexpected(std::move(forked.error()));
  const auto left_alone = leave_lone_cluster(**engine, settings, random);
  if (!left_alone) return std::unexpected(left_alone.error());
  auto boot = storage::boot(**engine, random, settings.storage.durability, place_of(settings), sending_of(settings));
  if (!boot) return std::unexpected(std::move(boot.error()));
  return OpenStorage{*std::move(engine), *std::move(boot), *left_alone};
}

Result<storage::Salvage> salvage_log_of(const Settings& settings, const storage::LogEngineOptions& options) {
  const auto files = storage::log::open_disk_files(settings.node.data_dir / log_directory);
  return files ? storage::log::salvage_log(**files, options) : std::unexpected(files.error());
}

/// Returns the message for damage that could not be salvaged, with the remedy.
Error salvage_failure(const Error& damage, const Error& failure) {
  if (failure.code == ErrorCode::disk_full)
    return {failure.code, fmt::format("{}, and the disk lacks the free space to salvage it ({}). Free some space or "
                                      "enlarge the disk, then start the node again",
                                      damage.message, failure.message)};
  const std::string cause = failure.message == damage.message ? "" : ": " + failure.message;
  return {damage.code,
          fmt::format("{}. Salvage failed{}. Check the disk. {}", damage.message, cause, node::start_over_advice)};
}

/// Refuses a directory whose SQLite file has vanished, which would otherwise start as a new, empty node.
Result<> check_database_present(const std::filesystem::path& directory) {
  const std::filesystem::path file = directory / storage::SqliteOptions{}.file;
  std::error_code missing;
  const bool has_data = std::filesystem::file_size(file, missing) != 0 && !missing;
  if (has_data || std::filesystem::exists(directory / log_directory, missing) ||
      !std::filesystem::exists(file.native() + "-reserve", missing))
    return {};
  return fail(ErrorCode::storage_failed, fmt::format("{} is missing or empty. Put it back if you can. {}",
                                                     file.native(), node::start_over_advice));
}

/// Opens the engine with `open`. If that meets damage, salvages and opens it again. `remains`: the damaged files.
template <class Open, class Salvage>
Result<OpenStorage> open_or_salvage(const Settings& settings, Random& random, const std::string& file,
                                    const std::string& remains, const Open& open, const Salvage& salvage) {
  auto opened = begin_life(open(), settings, random);
  if (!opened && opened.error().code == ErrorCode::storage_failed) {
    const Error damage = opened.error();
    const auto saved = salvage();
    if (!saved && saved.error().code == ErrorCode::invalid) return opened;
    if (!saved) return std::unexpected(salvage_failure(damage, saved.error()));
    opened = begin_life(open(), settings, random);
    if (opened)
      opened->boot.damage.push_back(
          fmt::format("{} was damaged: {} rows were salvaged ({}). Check the disk; {}{} can be deleted",
                      (settings.node.data_dir / file).native(), saved->rows, damage.message, file, remains));
  }
  if (opened) check_mark_of(settings).clear();
  return opened;
}

}  // namespace

Result<OpenStorage> open_storage(const Settings& settings, Random& random) {
  if (settings.storage.engine == EngineKind::memory)
    return begin_life(std::make_unique<storage::MemoryEngine>(), settings, random);
  if (auto allowed = check_rights(settings.node.data_dir); !allowed) return std::unexpected(std::move(allowed.error()));
  tighten_permissions(settings.node.data_dir);
  if (auto single = check_single_engine(settings.node.data_dir); !single) return std::unexpected(single.error());
  if (auto present = check_database_present(settings.node.data_dir); !present) return std::unexpected(present.error());
  if (engine_of(settings) == EngineKind::log) {
    const storage::LogEngineOptions options = log_options(settings, random.next());
    return open_or_salvage(
        settings, random, log_directory, "/damaged-*", [&] { return open_log(settings, options); },
        [&] { return salvage_log_of(settings, options); });
  }
  const storage::SqliteOptions options = sqlite_options(settings);
  auto opened = open_or_salvage(
      settings, random, options.file, storage::damaged_suffix, [&] { return open_file(options); },
      [&] { return storage::salvage_file(options); });
  if (!opened) return opened;
  // Only now, because the boot needs what a crash has left in the WAL.
  std::unique_ptr<storage::SqliteEngine> engine(static_cast<storage::SqliteEngine*>(opened->engine.release()));
  auto rewritten = storage::rewrite_file(std::move(engine), options);
  if (!rewritten) return std::unexpected(std::move(rewritten.error()));
  opened->engine = *std::move(rewritten);
  return opened;
}

void doubt_storage(const Settings& settings) {
  if (settings.storage.engine != EngineKind::memory) check_mark_of(settings).set();
}

}  // namespace starling::runtime
