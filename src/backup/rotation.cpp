#include "backup/rotation.hpp"

#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <fstream>
#include <ranges>

#include "backup/core/retention.hpp"

namespace starling::backup {
namespace {

namespace fs = std::filesystem;

/// Drops the details of a verification.
struct QuietObserver final : Observer {
  explicit QuietObserver(const Observer& of_job) : job(of_job) {}
  void progress(std::optional<double>, std::uint64_t, std::uint64_t, std::uint64_t) override {}
  void note(std::string_view) override {}
  void skipped(const Failure&) override {}
  bool cancelled() const override { return job.cancelled(); }

  const Observer& job;
};

Outcome<> remove_tree(const fs::path& path) {
  std::error_code error;
  fs::remove_all(path, error);
  if (error) return local_error(fmt::format("{} cannot be removed: {}", path.string(), error.message()));
  return {};
}

/// One run of a schedule, in a directory that it has locked.
class Rotation {
 public:
  Rotation(const Environment& environment, const RotationOptions& options, std::string cluster)
      : environment_(environment), options_(options), cluster_(std::move(cluster)) {}

  Outcome<ChainLink> run() {
    auto ready = list().and_then([&] { return check_continuity(); }).and_then([&] { return remove_tree(unfinished_); });
    if (!ready) return std::unexpected(ready.error());
    mark_unreadable();
    // There is a surplus now only if the number to keep was lowered, perhaps because the disk is full.
    if (!std::ranges::all_of(surplus_chains(chains(), options_.keep), &ScheduledChain::pinned) && find_sound_chain())
      prune();
    auto taken = take_next();
    if (taken) prune();
    return taken;
  }

 private:
  fs::path path_of(const std::string& name) const { return options_.directory / name; }
  fs::path marker_of(const std::string& name) const { return path_of(name.substr(0, name.find('+')) + ".damaged"); }
  std::vector<ScheduledChain> chains() const { return group_chains(backups_); }

  /// Returns the name of a backup's base, if that is in the schedule's directory.
  std::string base_of(const fs::path& path, const Metadata& metadata) const {
    if (!metadata.base) return {};
    std::error_code ignored;
    const fs::path base = fs::weakly_canonical(path / metadata.base->path, ignored);
    return fs::equivalent(base.parent_path(), options_.directory, ignored) ? base.filename() : "";
  }

  /// Reads the manifests. Only a real directory with a scheduled name, and of no other cluster, is the schedule's.
  Outcome<> list() {
    std::set<std::string> pinned;
    std::error_code error;
    std::error_code ignored;
    for (fs::directory_iterator entry(options_.directory, error); entry != fs::directory_iterator();
         entry.increment(error)) {
      const std::string name = entry->path().filename();
      if (!entry->is_directory(ignored) || entry->path() == unfinished_) continue;
      if (is_scheduled_name(name) && access(entry->path().c_str(), R_OK | W_OK | X_OK) != 0) {
        environment_.observer.note(entry->path().string() +
                                   " belongs to another user, so it is not counted or deleted");
        pinned.insert(name.substr(0, name.find('+')));
        continue;
      }
      auto manifest = load_metadata(entry->path());
      const bool is_scheduled = is_scheduled_name(name) && !entry->is_symlink(ignored);
      if (!is_scheduled || (manifest && manifest->cluster != cluster_)) {
        if (manifest) pinned.insert(base_of(entry->path(), *manifest));
        if (is_scheduled) foreign_ = {entry->path(), *std::move(manifest)};
        continue;
      }
      ScheduledBackup& backup = backups_.emplace_back(name);
      backup.damaged = fs::exists(marker_of(name), ignored);
      if (manifest)
        add_manifest(backup, *manifest);
      else
        std::ifstream(marker_of(name)) >> backup.sequence;
      sequence_ = std::max(sequence_, backup.sequence);
    }
    if (error) return local_error(fmt::format("{} cannot be read: {}", options_.directory.string(), error.message()));
    place_unnumbered(backups_, format_utc(std::time(nullptr)));
    for (ScheduledBackup& backup : backups_) {
      backup.pinned = pinned.contains(backup.name);
      // The place of a chain without any manifest is unknown, so it counts as the newest when it is found.
      if (!backup.damaged && !has_manifest(backup.name)) backup.sequence = ++sequence_;
    }
    return {};
  }

  void add_manifest(ScheduledBackup& backup, const Metadata& manifest) {
    backup.base = base_of(path_of(backup.name), manifest);
    backup.sequence = manifest.sequence;
    backup.begun = manifest.begun;
    backup.incomplete = manifest.may_lack_writes();
    is_encrypted_[backup.name] = manifest.encrypted();
  }

  /// Returns whether the chain in this name has any readable manifest.
  bool has_manifest(const std::string& name) const {
    const std::string chain = name.substr(0, name.find('+'));
    const auto found = is_encrypted_.lower_bound(chain);
    return found != is_encrypted_.end() && found->first.starts_with(chain);
  }

  /// Fails if this run would replace the backups by those of another cluster, or by unencrypted ones.
  Outcome<> check_continuity() const {
    if (foreign_ && is_encrypted_.empty())
      return usage_error(fmt::format(
          "{} is a backup of cluster {}, but the node belongs to cluster {}, so nothing was saved: check that the node "
          "has not lost its data, or use a new directory for a new cluster",
          foreign_->directory.string(), foreign_->metadata.cluster, cluster_));
    if (options_.keys.encrypts()) return {};
    const auto newest = backups_.empty() ? is_encrypted_.end() : is_encrypted_.find(chains().front().backups.front());
    std::error_code ignored;
    if (newest != is_encrypted_.end() ? !newest->second : !fs::exists(path_of(".encrypted"), ignored)) return {};
    return usage_error("the earlier backups are encrypted: set STARLING_ENCRYPT_TO, or use a new directory");
  }

  void mark_unreadable() {
    for (const ScheduledChain& chain : chains())
      if (!chain.damaged && !std::ranges::all_of(chain.backups, [&](const auto& name) {
            return is_encrypted_.contains(name) && is_encrypted_.contains(chain.name);
          }))
        mark_damaged(chain);
  }

  /// On a full disk the marker may be lost, and the next run finds the damage again.
  void mark_damaged(const ScheduledChain& chain) {
    environment_.observer.note(
        fmt::format("{} is damaged: see 'kvcli backup verify'", path_of(chain.backups.back()).string()));
    std::uint64_t sequence = 0;
    for (ScheduledBackup& backup : backups_) {
      if (!std::ranges::contains(chain.backups, backup.name)) continue;
      backup.damaged = true;
      sequence = std::max(sequence, backup.sequence);
    }
    std::ofstream(marker_of(chain.name)) << sequence << '\n';
  }

  /// Returns the name of the newest chain that verifies, and marks the newer ones. Checksums need no private key.
  std::optional<std::string> find_sound_chain() {
    QuietObserver quiet(environment_.observer);
    for (const ScheduledChain& chain : chains()) {
      if (chain.damaged) continue;
      if (verified_ == chain.name) return verified_;
      auto links = load_chain(path_of(chain.backups.back()), {});
      if (links && verify_backup(*links, quiet)) return verified_ = chain.name;
      if (quiet.cancelled()) break;
      mark_damaged(chain);
    }
    return std::nullopt;
  }

  void prune() {
    for (const ScheduledChain& chain : surplus_chains(chains(), options_.keep)) {
      if (chain.pinned)
        environment_.observer.note(
            fmt::format("{} stays, because a backup outside the schedule builds on it", path_of(chain.name).string()));
      else if (const auto removed = remove_chain(chain); !removed)
        environment_.observer.skipped(removed.error());
      else
        environment_.observer.note("deleted the chain of " + path_of(chain.name).string());
    }
  }

  /// Removes the newest backup first, and renames each before that, so that an interruption leaves a shorter chain.
  Outcome<> remove_chain(const ScheduledChain& chain) {
    for (const std::string& name : chain.backups | std::views::reverse) {
      std::error_code error;
      fs::rename(path_of(name), unfinished_, error);
      if (auto removed = remove_tree(error ? path_of(name) : unfinished_); !removed) return removed;
      std::erase_if(backups_, [&](const ScheduledBackup& backup) { return backup.name == name; });
    }
    return remove_tree(marker_of(chain.name));
  }

  Outcome<ChainLink> take_next() {
    const auto all = chains();
    if (!all.empty() && !all.front().damaged && all.front().backups.size() <= options_.increments) {
      auto taken = take(all.front().name, {.base = path_of(all.front().backups.back())});
      if (taken || environment_.observer.cancelled()) return taken;
      environment_.observer.note(taken.error().error.message);
      environment_.observer.note("the incremental backup failed for the reason above; taking a full one");
      if (auto removed = remove_tree(unfinished_); !removed) return std::unexpected(removed.error());
    }
    const auto sound = find_sound_chain();
    return take("", {.share = sound ? path_of(*sound) : ""});
  }

  /// Takes a backup under a temporary name. `chain` is empty for a full backup.
  Outcome<ChainLink> take(const std::string& chain, BackupOptions options) {
    options.directory = unfinished_;
    options.rate = options_.rate;
    options.keys = options_.keys;
    options.sequence = sequence_ + 1;
    std::int64_t time_ms = std::chrono::system_clock::now().time_since_epoch() / 1ms;
    auto taken = take_backup(environment_, options);
    if (!taken) {
      // A finished backup that lacks only unreadable keys is of use until the next run.
      if (!load_metadata(unfinished_).value_or(Metadata()).finished()) (void)remove_tree(unfinished_);
      return std::unexpected(taken.error());
    }
    std::string name;
    std::error_code ignored;
    do name = scheduled_name(chain, time_ms++);
    while (fs::exists(path_of(name), ignored) || (chain.empty() && fs::exists(marker_of(name), ignored)));
    if (std::rename(unfinished_.c_str(), path_of(name).c_str()) != 0)
      return file_error(path_of(name).string(), "created");
    if (taken->encrypted()) std::ofstream(path_of(".encrypted"), std::ios::app).flush();
    // The new name must be durable before an older backup is deleted.
    if (auto synced = File::open(path_of("."), "re").and_then(&File::sync); !synced)
      return std::unexpected(synced.error());
    add_manifest(backups_.emplace_back(name), *taken);
    return ChainLink{path_of(name), *std::move(taken)};
  }

  const Environment& environment_;
  const RotationOptions& options_;
  std::string cluster_;
  fs::path unfinished_ = path_of("unfinished");
  std::vector<ScheduledBackup> backups_;
  std::map<std::string, bool> is_encrypted_;  ///< for each backup whose manifest is readable
  std::optional<ChainLink> foreign_;          ///< some scheduled backup of another cluster
  std::uint64_t sequence_{};                  ///< the highest so far
  std::optional<std::string> verified_;
};

}  // namespace

Outcome<ChainLink> rotate_backups(const Environment& environment, const RotationOptions& options) {
  if (std::error_code ignored; !fs::is_directory(options.directory, ignored))
    return usage_error(options.directory.string() + " is not a directory: create it first");
  const auto lock = File::open(options.directory / ".lock", "ae");
  if (!lock) return std::unexpected(lock.error());
  // Other errors mean that the file system has no locks.
  if (flock(lock->descriptor(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return local_error("the previous backup is still running");
  const auto ring = ring_to_back_up(environment);
  if (!ring) return std::unexpected(ring.error());
  return Rotation(environment, options, ring->cluster_id).run();
}

}  // namespace starling::backup
