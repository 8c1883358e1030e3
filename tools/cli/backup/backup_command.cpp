#include "cli/backup/backup.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <optional>
#include <thread>

#include "base/words.hpp"
#include "cli/backup/backup_about.hpp"
#include "cli/backup/patience.hpp"
#include "cli/output.hpp"
#include "cli/progress.hpp"
#include "interrupt.hpp"

namespace starling::cli {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;
using Page = api::Result<api::StoredPage>;

std::string counted(const BackupCounts& counts) {
  return fmt::format("{} keys, {}", counts.keys, bytes_in_words(counts.bytes));
}

/// Has one partition after the other written to its file.
class Backup {
 public:
  Backup(const Session& session, api::Client& client, const BackupArguments& arguments, const BackupAbout& about)
      : directory_(arguments.directory),
        older_(arguments.older),
        rate_(arguments.rate),
        partitions_(about.partitions),
        backup_(client, about.partitions),
        options_(session.read_options()) {}

  /// An error is that of a file. What the cluster refused has been told.
  Done<ExitCode> run() {
    for (std::uint32_t partition = 0; partition < partitions_; ++partition) {
      // One that was written before this backup was interrupted, and is sound.
      if (const auto before = read_partition(directory_, partition, [](const api::StoredKey&) {})) {
        counts_ += *before;
        continue;
      }
      const Done<ExitCode> taken = take(partition);
      if (!taken || *taken != ExitCode::ok) {
        progress_.clear();
        return taken;
      }
      progress_.show(partition + 1, partitions_, counted(counts_));
    }
    progress_.clear();
    return ExitCode::ok;
  }

  const BackupCounts& counts() const { return counts_; }

 private:
  Done<ExitCode> take(std::uint32_t partition) {
    Done<BackupWriter> file = BackupWriter::create(directory_, partition);
    if (!file) return std::unexpected(file.error());
    std::future<Page> coming = ask(partition, "");
    for (bool to_the_end = false; !to_the_end;) {
      Page page = coming.get();
      if (interrupt_.came()) return ExitCode::error;
      if (!page) {
        if (!bears_with(page.error())) return report(page.error());
        coming = ask(partition, cursor_);
        continue;
      }
      last_page_ = Clock::now();
      to_the_end = page->cursor.empty();
      if (!to_the_end) coming = ask(partition, page->cursor);
      if (Done<void> written = file->write(page->items); !written) return std::unexpected(written.error());
      keep_to_rate(*page);
    }
    const Done<BackupCounts> finished = file->finish();
    if (!finished) return std::unexpected(finished.error());
    counts_ += *finished;
    if (!older_.empty()) share_with(older_, directory_, partition);
    return ExitCode::ok;
  }

  std::future<Page> ask(std::uint32_t partition, std::string cursor) {
    cursor_ = std::move(cursor);
    std::promise<Page> promise;
    std::future<Page> page = promise.get_future();
    backup_.read(partition, cursor_, options_,
                 [promise = std::move(promise)](Page got) mutable { promise.set_value(std::move(got)); });
    return page;
  }

  /// Nodes come back. Only the first page has to be there at once.
  bool bears_with(const api::Error& error) const {
    return last_page_ && may_pass(error) && Clock::now() - *last_page_ < patience &&
           !interrupt_.came_within(between_tries);
  }

  void keep_to_rate(const api::StoredPage& page) {
    if (rate_ == 0) return;
    std::size_t bytes = 0;
    for (const api::StoredKey& key : page.items) bytes += bytes_of(key);
    const auto lasts = std::chrono::duration<double>(static_cast<double>(bytes) / static_cast<double>(rate_));
    next_ = std::max(next_, Clock::now()) + std::chrono::duration_cast<Clock::duration>(lasts);
    std::this_thread::sleep_until(next_);
  }

  std::filesystem::path directory_;
  std::filesystem::path older_;
  std::uint64_t rate_;
  std::uint32_t partitions_;
  api::Backup backup_;
  api::ReadOptions options_;
  BackupCounts counts_;
  std::string cursor_;  ///< of the page that was asked for last
  std::optional<Clock::time_point> last_page_;
  Clock::time_point next_;
  tools::Interrupt interrupt_;
  Progress progress_{"partitions", 1s};
};

ExitCode refuse_backup(std::string_view why) {
  say(fmt::format("kvcli: {}", why));
  return ExitCode::usage;
}

BackupAbout about_of(const api::RingInfo& ring) {
  BackupAbout about{.cluster = ring.cluster_id,
                    .epoch = ring.epoch,
                    .replicas = ring.replicas,
                    .partitions = static_cast<std::uint32_t>(ring.assignment.size()),
                    .members = {},
                    .begun = utc_now(),
                    .ended = {},
                    .counts = {}};
  for (const api::Member& member : ring.members) about.members.push_back(member.name);
  return about;
}

/// A new one, or the one that was interrupted there.
Done<BackupAbout> begin_in(const std::filesystem::path& directory, const api::RingInfo& ring) {
  std::error_code error;
  std::filesystem::create_directory(directory, error);
  if (error) return std::unexpected(fmt::format("{} cannot be made: {}", directory.string(), error.message()));
  if (!holds_backup(directory)) {
    if (!std::filesystem::is_empty(directory, error))
      return std::unexpected(
          fmt::format("{} is not empty, and holds no backup: name a new directory", directory.string()));
    BackupAbout about = about_of(ring);
    if (Done<void> saved = save_about(directory, about); !saved) return std::unexpected(saved.error());
    return about;
  }
  Done<BackupAbout> begun = load_about(directory);
  if (!begun || begun->whole()) return begun;
  if (begun->cluster != ring.cluster_id || begun->partitions != ring.assignment.size())
    return std::unexpected(fmt::format("in {} a backup of cluster {} was begun, and this is {}: name a new directory",
                                       directory.string(), begun->cluster, ring.cluster_id));
  say(fmt::format("goes on with the backup that was begun at {}", begun->begun));
  return begun;
}

}  // namespace

ExitCode take_backup(Session& session, const BackupArguments& arguments) {
  const api::Result<api::Client*> client = session.client();
  if (!client) return report(client.error());
  if (!arguments.older.empty() && !holds_backup(arguments.older))
    return refuse_backup(fmt::format("there is no backup in {}", arguments.older));
  const api::Result<api::RingInfo> ring = (*client)->ring();
  if (!ring) return report(ring.error());
  if (ring->epoch == 0) return refuse_backup("the node belongs to no cluster yet: there is nothing to keep");
  Done<BackupAbout> about = begin_in(arguments.directory, *ring);
  if (!about) return refuse_backup(about.error());
  if (about->whole()) {
    say(fmt::format("{} holds the backup of {}, which is whole: name a new directory for another one",
                    arguments.directory, about->begun));
    return ExitCode::ok;
  }

  Backup backup(session, **client, arguments, *about);
  const Done<ExitCode> taken = backup.run();
  if (!taken) say(fmt::format("kvcli: {}", taken.error()));
  if (taken != ExitCode::ok) {
    say(fmt::format("the backup is not whole: 'kvcli backup {}' goes on with it", arguments.directory));
    return taken.value_or(ExitCode::error);
  }
  about->ended = utc_now();
  about->counts = backup.counts();
  if (Done<void> saved = save_about(arguments.directory, *about); !saved) return refuse_backup(saved.error());
  say(fmt::format("{} in {}", counted(about->counts), arguments.directory));
  return ExitCode::ok;
}

ExitCode verify_backup(Session& /*session*/, const std::string& directory) {
  const Done<BackupAbout> about = load_about(directory);
  if (!about) return refuse_backup(about.error());
  if (!about->whole()) {
    say(fmt::format("kvcli: the backup is not whole: 'kvcli backup {}' goes on with it", directory));
    return ExitCode::error;
  }
  BackupCounts counts;
  bool sound = true;
  Progress progress("partitions", 1s);
  for (std::uint32_t partition = 0; partition < about->partitions; ++partition) {
    const Done<BackupCounts> read = read_partition(directory, partition, [](const api::StoredKey&) {});
    if (read) {
      counts += *read;
    } else {
      progress.clear();
      say(fmt::format("kvcli: {}", read.error()));
      sound = false;
    }
    progress.show(partition + 1, about->partitions, counted(counts));
  }
  progress.clear();
  if (sound && counts != about->counts) {
    say("kvcli: the files are sound, and are not those of this backup: it had " + counted(about->counts));
    sound = false;
  }
  say(fmt::format("{} of cluster {}, begun at {}: {}", counted(counts), about->cluster, about->begun,
                  sound ? "whole and sound" : "damaged"));
  return sound ? ExitCode::ok : ExitCode::error;
}

}  // namespace starling::cli
