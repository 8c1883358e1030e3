#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/words.hpp"
#include "cli/agreement.hpp"
#include "cli/backup/backup.hpp"
#include "cli/backup/backup_about.hpp"
#include "cli/backup/patience.hpp"
#include "cli/backup/state_writer.hpp"
#include "cli/output.hpp"
#include "cli/progress.hpp"
#include "interrupt.hpp"

namespace starling::cli {
namespace {

using namespace std::chrono_literals;

/// Which keys come back.
class Wanted {
 public:
  explicit Wanted(const RestoreArguments& arguments) : buckets_(arguments.buckets), prefix_(arguments.prefix) {}

  /// The pieces of large values always: only the nodes know whose they are, and clear away what no key uses.
  bool operator()(const api::StoredKey& key) const {
    if (is_of_cluster(key)) return true;
    const std::size_t bucket_end = key.key.find('\0');
    const std::string_view bucket = std::string_view(key.key).substr(0, bucket_end);
    const std::string_view name = std::string_view(key.key).substr(bucket_end + 1);
    return name.starts_with(prefix_) && (!buckets_ || std::ranges::find(*buckets_, bucket) != buckets_->end());
  }

 private:
  Buckets buckets_;
  std::string prefix_;
};

/// Says what will happen before it does. The operator is asked where values are going to be lost.
ExitCode announce(const BackupAbout& about, const std::string& cluster, const RestoreArguments& arguments) {
  const bool same = about.cluster == cluster;
  say(fmt::format("the backup of {} with {} keys, of {} cluster, {}", about.begun, about.counts.keys,
                  same ? "this" : "another", about.cluster));
  if (!arguments.replace) {
    say(same ? "Keys that were written or deleted since stay as they are."
             : fmt::format("Keys that cluster {} has too get the values of the backup beside theirs, as siblings.",
                           cluster));
    return ExitCode::ok;
  }
  say("Keys that have other values by now LOSE them, and deleted ones are there again. Keys that are not in the backup "
      "stay.");
  return arguments.yes ? ExitCode::ok : ask_to_go_on();
}

/// Gives back one partition after the other. What tells nodes which large values there are comes last: they clear away
/// the pieces of those that no key has.
class Restore {
 public:
  Restore(api::Client& client, const Session& session, const RestoreArguments& arguments, const BackupAbout& about)
      : directory_(arguments.directory),
        partitions_(about.partitions),
        wanted_(arguments),
        manner_(arguments.replace ? StateWriter::Manner::rewind : StateWriter::Manner::join),
        backup_(client, about.partitions),
        writer_(backup_, patient(session)) {}

  ExitCode run() {
    for (std::uint32_t partition = 0; partition < partitions_ && goes_on(); ++partition) {
      const Done<BackupCounts> read = read_partition(directory_, partition, [&](api::StoredKey key) { take(key); });
      if (!read) {
        progress_.clear();
        say(fmt::format("kvcli: {}", read.error()));
        damaged_ = true;
      }
      progress_.show(partition + 1, partitions_, fmt::format("{} keys", keys_));
    }
    const auto manner = manner_ == StateWriter::Manner::join ? manner_ : StateWriter::Manner::add;
    for (api::StoredKey& key : last_)
      if (goes_on()) writer_.write(std::move(key), manner);
    writer_.finish();
    progress_.clear();
    return tell();
  }

 private:
  static api::WriteOptions patient(const Session& session) {
    api::WriteOptions options = session.write_options({});
    options.timeout = std::max<std::chrono::milliseconds>(options.timeout, patience);
    return options;
  }

  bool goes_on() const { return !writer_.error() && !interrupt_.came(); }

  void take(api::StoredKey& key) {
    if (!goes_on() || !wanted_(key)) return;
    if (!is_of_cluster(key) && key.values > 0) ++keys_;
    if (names_uploads(key))
      last_.push_back(std::move(key));
    else
      writer_.write(std::move(key), manner_);
  }

  /// "i" and a number in the cluster's own bucket.
  static bool names_uploads(const api::StoredKey& key) {
    return is_of_cluster(key) && key.key[key.key.find('\0') + 1] == 'i';
  }

  ExitCode tell() const {
    if (goes_on()) {
      say(fmt::format("{} keys restored{}", keys_, damaged_ ? ", and not all: files of the backup are damaged" : ""));
      return damaged_ ? ExitCode::error : ExitCode::ok;
    }
    say("not all was restored: the same command begins again, and does no harm to what is there");
    const std::optional<api::Error> error = writer_.error();
    return error ? report(*error) : ExitCode::error;
  }

  std::filesystem::path directory_;
  std::uint32_t partitions_;
  Wanted wanted_;
  StateWriter::Manner manner_;
  api::Backup backup_;
  StateWriter writer_;
  std::vector<api::StoredKey> last_;
  std::uint64_t keys_{};
  bool damaged_{};
  tools::Interrupt interrupt_;
  Progress progress_{"partitions", 1s};
};

}  // namespace

ExitCode restore_backup(Session& session, const RestoreArguments& arguments) {
  const Done<BackupAbout> about = load_about(arguments.directory);
  if (!about) {
    say(fmt::format("kvcli: {}", about.error()));
    return ExitCode::usage;
  }
  const api::Result<api::Client*> client = session.client();
  if (!client) return report(client.error());
  const api::Result<api::NodeInfo> info = (*client)->info();
  if (!info) return report(info.error());
  if (const ExitCode agreed = announce(*about, info->cluster_id, arguments); agreed != ExitCode::ok) return agreed;
  return Restore(**client, session, arguments, *about).run();
}

}  // namespace starling::cli
