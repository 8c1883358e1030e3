#include "backup/backup.hpp"

#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "backup/archive_writer.hpp"
#include "backup/back_up_keys.hpp"
#include "backup/partition_file.hpp"
#include "backup/saved_users.hpp"
#include "backup/version_lead.hpp"

namespace starling::backup {
namespace {

/// An older unfinished backup is probably an earlier run of a scheduled job, and its data is stale.
constexpr auto resume_within = 12h;

std::string resume_advice(const std::string& directory, const Metadata& metadata) {
  return fmt::format("the backup is unfinished: 'kvcli backup {}{}' resumes it", directory,
                     metadata.encrypted() ? " --encrypt-to FILE" : "");
}

/// Fails unless this run has the recipients of a backup that it builds on.
Outcome<> check_recipients(const std::string& directory, const Metadata& older, const FileKeys& keys,
                           std::string_view alternative) {
  if (keys.match(older.recipients)) return {};
  return usage_error(fmt::format("{} is {}, but this run is {}, so nothing was saved: {}{}", directory,
                                 security::describe_encryption(older.recipients),
                                 security::describe_encryption(keys.fingerprints()),
                                 older.encrypted() ? "pass the same keys to --encrypt-to, or " : "", alternative));
}

/// Lets a series of backups begin to encrypt or change its keys, but not drop encryption by accident.
Outcome<> check_shared_recipients(const BackupOptions& options, Observer& observer) {
  if (options.share.empty()) return {};
  const auto older = load_metadata(options.share);
  if (!older || options.keys.match(older->recipients)) return {};
  if (!options.keys.encrypts()) return check_recipients(options.share, *older, options.keys, "omit --share");
  observer.note(fmt::format("no files are shared with {}, which is {}", options.share,
                            security::describe_encryption(older->recipients)));
  return {};
}

/// Creates the directory and locks it against other backups while the returned file is open.
Outcome<File> lock_directory(const std::string& directory) {
  std::error_code ignored;
  if (!std::filesystem::is_directory(directory, ignored) && mkdir(directory.c_str(), 0700) != 0)
    return usage_error(file_error(directory, "created").error().error.message);
  auto file = File::open(directory + "/.", "re");
  // Other errors mean that the file system has no locks.
  if (file && flock(file->descriptor(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return usage_error(fmt::format("another backup is writing to {}: wait for it, or name a new directory", directory));
  return file;
}

/// Reads all data files of a chain, and returns the first whose checksums are wrong.
std::optional<std::filesystem::path> find_damaged_file(const Chain& chain, const Observer& observer) {
  for (const auto& [directory, metadata] : chain) {
    for (std::uint32_t number = 0; number <= metadata.partitions && !observer.cancelled(); ++number) {
      const std::uint32_t partition = number < metadata.partitions ? number : atomic_file;
      auto path = partition_path(directory, partition);
      const auto expected = metadata.checksums.find(path.filename());
      if (expected == metadata.checksums.end()) continue;
      if (expected->second != last_checksum(path, metadata) || !is_undamaged(directory, metadata, partition))
        return path;
    }
  }
  return std::nullopt;
}

/// Returns the chain that an incremental backup of this cluster continues.
Outcome<Chain> load_base(const std::filesystem::path& directory, const api::RingInfo& ring, const FileKeys& keys,
                         const Observer& observer) {
  auto chain = load_chain(directory, keys);
  if (!chain) return chain;
  const auto refuse = [&](const std::string& fault, decltype(usage_error)* failure = usage_error) {
    return failure(fmt::format("{} {}, so nothing was saved: name another backup, or omit --incremental",
                               directory.string(), fault));
  };
  const Metadata& base = chain->front().metadata;
  const Metadata& full = chain->back().metadata;
  if (!base.finished()) return refuse("is unfinished");
  if (base.cluster != ring.cluster_id || base.partitions != ring.assignment.size())
    return refuse(
        fmt::format("is a backup of cluster {}, but the node belongs to cluster {}", base.cluster, ring.cluster_id));
  if (auto same = check_recipients(directory, base, keys, "take a full backup"); !same)
    return std::unexpected(same.error());
  if (base.checksums.empty()) return refuse("was taken before release 0.5.0 and has no index");
  // Its atomic keys may be older than its index says.
  if (full.may_lack_writes() && full.r <= full.replicas / 2) return refuse("was read from a minority of the replicas");
  if (const auto damaged = find_damaged_file(*chain, observer))
    return refuse(fmt::format("needs {}, which is missing or damaged", damaged->string()), local_error);
  return chain;
}

Metadata new_metadata(const BackupOptions& options, const api::RingInfo& ring) {
  Metadata metadata{.format = options.keys.encrypts() ? encrypted_format : backup_format,
                    .cluster = ring.cluster_id,
                    .epoch = ring.epoch,
                    .replicas = ring.replicas,
                    .partitions = static_cast<std::uint32_t>(ring.assignment.size()),
                    .begun = format_utc(std::time(nullptr)),
                    .recipients = options.keys.fingerprints(),
                    .keys = options.keys,
                    .sequence = options.sequence};
  for (const api::Member& member : ring.members) metadata.members.push_back(member.name);
  return metadata;
}

Outcome<Metadata> start_backup(const BackupOptions& options, const api::RingInfo& ring, const Chain& base) {
  const std::string& directory = options.directory;
  std::error_code ignored;
  std::filesystem::remove(directory + "/backup.json.part", ignored);
  if (!std::filesystem::is_empty(directory, ignored))
    return usage_error(directory + " is not empty and holds no backup: name a new directory");
  Metadata metadata = new_metadata(options, ring);
  if (base.empty()) return metadata;
  const auto& [path, older] = base.front();
  metadata.format = std::max(metadata.format, incremental_format);
  metadata.base = Metadata::Base{std::filesystem::relative(path, directory, ignored), older.begun, older.id()};
  return metadata;
}

/// Sets `base` to the chain with which the backup was begun.
Outcome<Metadata> resume_backup(const BackupOptions& options, const api::RingInfo& ring, Chain& base,
                                Observer& observer) {
  auto found = load_metadata(options.directory);
  if (!found) return found;
  const auto refuse = [&](const std::string& content, std::string_view alternative = "") {
    return usage_error(fmt::format("{} holds {}, and nothing was saved: name a new directory{}", options.directory,
                                   content, alternative));
  };
  if (found->finished()) return refuse("the finished backup of " + found->begun);
  if (found->cluster != ring.cluster_id || found->partitions != ring.assignment.size())
    return refuse("an unfinished backup of another cluster, " + found->cluster);
  if (!options.resume && found->begun < format_utc(std::time(nullptr) - resume_within / 1s))
    return refuse("an unfinished backup of " + found->begun, ", or complete that backup with --resume");
  if (!base.empty() && (!found->base || found->base->id != base.front().metadata.id()))
    return refuse("an unfinished backup that does not continue " + *options.base);
  if (auto same = check_recipients(options.directory, *found, options.keys, "name a new directory"); !same)
    return std::unexpected(same.error());
  const auto chain = load_chain(options.directory, options.keys);
  if (!chain) return std::unexpected(chain.error());
  base.assign(chain->begin() + 1, chain->end());
  observer.note("resuming the backup of " + found->begun);
  found->keys = options.keys;
  found->streamed = false;
  found->checksums.clear();
  found->format = std::max(found->format, backup_format);  // files of an older format are taken again
  return found;
}

/// Records this run's read level. First removes the files of an earlier run that may have missed writes at a lower one.
Outcome<> record_level(const Environment& environment, const std::string& directory, Metadata& metadata) {
  const std::uint32_t r = environment.quorums.count(environment.save_level());
  metadata.r_needed = environment.quorums.complete();
  if (metadata.r < std::min(r, metadata.r_needed)) {
    for (std::uint32_t partition = 0; partition < metadata.partitions; ++partition) {
      const auto path = partition_path(directory, partition);
      if (::unlink(path.c_str()) != 0 && errno != ENOENT) return file_error(path.string(), "removed");
    }
    metadata.r = r;
  }
  metadata.r = std::min(metadata.r, r);
  environment.note_save_level();
  return save_metadata(directory, metadata);
}

void record_checksums(const std::string& directory, Metadata& metadata) {
  const auto record = [&](std::uint32_t partition) {
    const auto path = partition_path(directory, partition);
    metadata.checksums[path.filename()] = last_checksum(path, metadata);
  };
  for (std::uint32_t partition = 0; partition < metadata.partitions; ++partition) record(partition);
  if (metadata.counts.atomic > 0 && !metadata.base) record(atomic_file);
}

Outcome<> back_up_buckets(const Environment& environment, Metadata& metadata) {
  auto buckets = api::Buckets(environment.client).list(outage_timeout);
  if (!buckets && buckets.error().code != api::ErrorCode::unsupported) return cluster_error(buckets.error());
  if (buckets) metadata.buckets = *std::move(buckets);
  return {};
}

Outcome<> back_up_version_lead(const Environment& environment, Metadata& metadata) {
  const auto lead = read_version_lead(environment);
  if (!lead) return std::unexpected(lead.error());
  metadata.version_lead = *lead;
  return {};
}

Outcome<> back_up_users(const Environment& environment, const std::string& directory, Metadata& metadata) {
  const auto users = api::Users(environment.client).list(outage_timeout);
  // Open and older nodes do not support users. A node that is being secured gives its data to anybody, but not its
  // users.
  if (!users && users.error().code == api::ErrorCode::unauthenticated)
    environment.observer.note("the users are NOT in this backup: that needs a login with the role backup");
  else if (!users && users.error().code != api::ErrorCode::unsupported)
    return cluster_error(users.error());
  return save_users(directory, users.value_or(std::vector<api::User>()), metadata);
}

/// Tells the cluster of a complete backup. A failure leaves the backup as good as it is.
void report_finished(const Environment& environment, const Metadata& metadata) {
  const std::chrono::seconds age(std::max<std::time_t>(0, std::time(nullptr) - parse_utc(metadata.begun)));
  const auto recorded = api::Backup(environment.client, metadata.partitions).finished(age, outage_timeout);
  if (!recorded && recorded.error().code != api::ErrorCode::unsupported)
    environment.observer.note("'kvcli status' may not show this backup: " + recorded.error().message);
}

/// Saves all that a backup lacks once its first manifest is written.
Outcome<Metadata> complete_backup(const Environment& environment, const BackupOptions& options, const Chain& base,
                                  Metadata metadata) {
  const std::string& directory = options.directory;
  Observer& observer = environment.observer;
  BackupReader reader({{directory, metadata}}, observer);
  auto taken = back_up_buckets(environment, metadata);
  if (taken) taken = back_up_keys(environment, options, base, metadata, reader);
  if (taken) taken = back_up_buckets(environment, metadata);  // they may have changed meanwhile
  if (taken) taken = save_encrypted_buckets(directory, metadata);
  if (taken) taken = back_up_version_lead(environment, metadata);
  if (taken) taken = back_up_users(environment, directory, metadata);
  if (!taken) {
    // A schedule or a stream starts anew.
    if (options.sequence == 0 && !metadata.output) observer.note(resume_advice(directory, metadata));
    if (metadata.base && lacks_method(taken.error().error))
      return local_error("a node runs an earlier release than this kvcli: upgrade all nodes, or take a full backup");
    return std::unexpected(taken.error());
  }
  metadata.ended = format_utc(std::time(nullptr));
  metadata.counts = reader.counts();
  record_checksums(directory, metadata);
  if (reader.has_deadlines() || metadata.counts.atomic > 0 || !metadata.buckets.empty())
    metadata.format = std::max(metadata.format, extended_format);
  if (reader.has_compressed() || !uncompressed_buckets(metadata.buckets).empty())
    metadata.format = std::max(metadata.format, receipts_format);
  for (const auto& [name, defaults] : metadata.buckets)
    if (defaults.atomic_items == true) metadata.format = std::max(metadata.format, atomic_items_format);
  if (auto saved = save_metadata(directory, metadata); !saved) return std::unexpected(saved.error());
  if (metadata.output)
    if (auto ended = metadata.output->finish(); !ended) return std::unexpected(ended.error());
  if (reader.damaged())
    return local_error(
        "the backup has all keys but those above, which the cluster cannot read: restore, rewrite or delete them");
  if (!metadata.may_lack_writes()) report_finished(environment, metadata);
  return metadata;
}

}  // namespace

Outcome<api::RingInfo> ring_to_back_up(const Environment& environment) {
  auto ring = environment.client.ring();
  if (!ring) return cluster_error(ring.error());
  if (ring->epoch == 0) return usage_error("the node belongs to no cluster yet: there is nothing to back up");
  return *std::move(ring);
}

Outcome<Metadata> take_backup(const Environment& environment, const BackupOptions& options) {
  const std::string& directory = options.directory;
  Observer& observer = environment.observer;
  if (!options.share.empty() && !holds_backup(options.share))
    return usage_error("there is no backup in " + options.share);
  if (auto checked = check_shared_recipients(options, observer); !checked) return std::unexpected(checked.error());
  const auto ring = ring_to_back_up(environment);
  if (!ring) return std::unexpected(ring.error());
  if (options.base && options.base->empty()) return usage_error("--incremental needs the directory of a backup");
  auto base = options.base ? load_base(*options.base, *ring, options.keys, observer) : Chain();
  if (!base) return std::unexpected(base.error());
  const auto lock = lock_directory(directory);
  if (!lock) return std::unexpected(lock.error());
  auto metadata =
      holds_backup(directory) ? resume_backup(options, *ring, *base, observer) : start_backup(options, *ring, *base);
  if (!metadata) return metadata;
  if (auto recorded = record_level(environment, directory, *metadata); !recorded)
    return std::unexpected(recorded.error());

  return complete_backup(environment, options, *base, *std::move(metadata));
}

Outcome<Metadata> stream_backup(const Environment& environment, BackupOptions options, File output) {
  options.directory = "standard output";
  const auto ring = ring_to_back_up(environment);
  if (!ring) return std::unexpected(ring.error());
  Metadata metadata = new_metadata(options, *ring);
  metadata.format = shared_contexts_format;  // it cannot be raised later
  metadata.streamed = true;
  metadata.output = std::make_shared<ArchiveWriter>(std::move(output));
  metadata.r = environment.quorums.count(environment.save_level());
  metadata.r_needed = environment.quorums.complete();
  environment.note_save_level();
  // A restore needs these before the keys.
  auto begun = back_up_buckets(environment, metadata);
  if (begun) begun = back_up_version_lead(environment, metadata);
  if (begun) begun = save_metadata(options.directory, metadata);
  if (begun) begun = save_encrypted_buckets(options.directory, metadata);
  if (!begun) return std::unexpected(begun.error());
  return complete_backup(environment, options, {}, std::move(metadata));
}

Outcome<Metadata> verify_backup(const Chain& chain, Observer& observer) {
  const std::string directory = chain.front().directory;
  if (const Metadata& first = chain.front().metadata; !first.finished() && !first.input)
    return local_error(resume_advice(directory, first));
  BackupReader reader(chain, observer);
  reader.read_all([&] { return !observer.cancelled(); });
  if (observer.cancelled()) return local_error("interrupted");
  Metadata metadata = reader.metadata();
  if (!metadata.finished()) return local_error(fmt::format("the backup in {} is incomplete", directory));
  const auto users = load_users(directory, metadata);
  if (!users) observer.skipped(users.error());
  const auto buckets = load_encrypted_buckets(directory, metadata);
  if (!buckets) observer.skipped(buckets.error());
  if (reader.damaged() || !users || !buckets)
    return local_error(fmt::format("the backup in {} is damaged: a restore skips what is named above", directory));
  if (!reader.matches_metadata())
    return local_error(
        fmt::format("the files in {} do not match its backup.json: some belong to another backup", directory));
  metadata.counts = reader.counts();
  return metadata;
}

}  // namespace starling::backup
