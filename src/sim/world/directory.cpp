#include "sim/world/directory.hpp"

#include <optional>
#include <utility>

#include "sim/vfs/log_files.hpp"
#include "sim/vfs/mount.hpp"
#include "storage/log/log_engine.hpp"
#include "storage/log/salvage_log.hpp"
#include "storage/sqlite/sqlite_engine.hpp"

namespace starling::sim {

namespace {

/// An engine that outlives the processes which use it.
class MemoryDirectory final : public Directory {
 public:
  Result<storage::Engine*> open() override { return &engine_; }
  void close() override {}
  void crash() override {
    engine_.crash();
    ++machine_starts_;
  }
  std::uint64_t machine_starts() const override { return machine_starts_; }

  DirectoryCopy copy() const override { return {.memory = engine_}; }
  void restore(const DirectoryCopy& copy) override {
    engine_ = copy.memory;
    engine_.crash();
    ail(ailment_);
  }
  void ail(Ailment ailment) override {
    ailment_ = ailment;
    const Error error{ErrorCode::storage_failed, "a fault of the simulation"};
    const bool fails = ailment == Ailment::failing_writes || ailment == Ailment::failing_reads;
    engine_.fill(ailment == Ailment::full);
    engine_.fail_commits(fails ? std::optional(error) : std::nullopt);
    engine_.fail_reads(ailment == Ailment::failing_reads ? std::optional(error) : std::nullopt);
  }
  void turn_bit(std::uint64_t choice) override { engine_.turn_bit(choice); }

 private:
  storage::MemoryEngine engine_;
  Ailment ailment_{};
  std::uint64_t machine_starts_ = 1;
};

using Opened = Result<std::unique_ptr<storage::Engine>>;

/// As in production, but for the sizes: a small cache, so that there is something to read, and a small log, so that it
/// is moved on or cleaned now and then.
Opened open_sqlite(vfs::Mount& mount) {
  return storage::SqliteEngine::open({.directory = "/",
                                      .cache_bytes = 64U << 10,
                                      .checkpoint_bytes = 256U << 10,
                                      .reserve_bytes = 128U << 10,
                                      .checkpoints_beside = false,
                                      .vfs = mount.name()});
}
constexpr storage::LogEngineOptions small_log{
    .segment_bytes = log_segment_bytes, .cache_bytes = 64U << 10, .reserve_bytes = 128U << 10, .seed = 1};

/// As storage::salvage_file(), with the new file on a disk of its own.
bool salvage_sqlite(vfs::Mount& mount) {
  vfs::Mount other;
  {
    const Opened damaged = open_sqlite(mount);
    const Opened fresh = open_sqlite(other);
    if (!damaged || !fresh || !storage::salvage(**damaged, **fresh)) return false;
  }
  other.files().sync_all();
  mount.replace(other.files());
  return true;
}

/// An engine on a file system in memory.
class FileDirectory final : public Directory {
 public:
  FileDirectory(EngineKind kind, Random random) : kind_(kind), random_(random) {}

  Result<storage::Engine*> open() override {
    Opened opened = kind_ == EngineKind::sqlite
                        ? open_sqlite(mount_)
                        : Opened(storage::LogEngine::open(std::make_unique<vfs::LogFiles>(mount_), log_));
    if (!opened) return std::unexpected(std::move(opened.error()));
    engine_ = *std::move(opened);
    return engine_.get();
  }
  void close() override { engine_.reset(); }
  void cut_power() override {
    is_power_cut_ = true;
    mount_.troubles().plan({.mishap = vfs::Mishap::lost_sync, .lasting = true, .written = draw_fate()});
  }
  void crash() override {
    if (is_power_cut_) mount_.troubles().end();
    if (!std::exchange(is_power_cut_, false) && random_.chance(1, 2)) {
      mount_.kill_process();
    } else {
      mount_.lose_power(draw_fate());
      ++machine_starts_;
    }
    engine_.reset();
  }
  std::uint64_t machine_starts() const override { return machine_starts_; }

  DirectoryCopy copy() const override { return {.files = mount_.files()}; }
  void restore(const DirectoryCopy& copy) override {
    vfs::FileSystem files = copy.files;
    files.sync_all();
    mount_.replace(std::move(files));
  }
  void ail(Ailment ailment) override {
    using vfs::Mishap;
    mount_.capacity = ailment == Ailment::full ? mount_.files().bytes() : ~std::uint64_t{0};
    switch (ailment) {
      case Ailment::none:
      case Ailment::full: return mount_.troubles().end();
      case Ailment::failing_reads: return mount_.troubles().plan({.mishap = Mishap::io_error, .lasting = true});
      case Ailment::failing_writes: return mount_.troubles().plan(draw_write_trouble());
    }
  }
  void turn_bit(std::uint64_t) override {}
  void make_cold() override {
    log_.cache_bytes = 0;
    mount_.is_cached = [this] { return random_.chance(1, 3); };
  }
  vfs::FileSystem* files() override { return &mount_.files(); }
  bool salvage() override {
    close();
    vfs::LogFiles log(mount_);
    return kind_ == EngineKind::sqlite ? salvage_sqlite(mount_) : storage::log::salvage_log(log, small_log).has_value();
  }

 private:
  vfs::Fate draw_fate() {
    if (random_.chance(1, 4)) return vfs::Fate::nothing_survives();
    if (random_.chance(1, 4)) return vfs::Fate::all_survives();
    return vfs::Fate::drawn(random_.fork());
  }
  /// A disk that is lost, or one sync that fails.
  vfs::Trouble draw_write_trouble() {
    if (random_.chance(1, 2)) return {.mishap = vfs::Mishap::write_error, .lasting = true};
    return {.mishap = vfs::Mishap::lost_sync, .nth = 1 + random_.below(4), .written = draw_fate()};
  }

  EngineKind kind_;
  Random random_;
  vfs::Mount mount_;
  bool is_power_cut_{};
  storage::LogEngineOptions log_ = small_log;
  std::unique_ptr<storage::Engine> engine_;
  std::uint64_t machine_starts_ = 1;
};

}  // namespace

std::unique_ptr<Directory> make_directory(EngineKind kind, Random random) {
  if (kind != EngineKind::memory) return std::make_unique<FileDirectory>(kind, random);
  return std::make_unique<MemoryDirectory>();
}

}  // namespace starling::sim
