#include <fmt/format.h>

#include "backup/archive_restore.hpp"
#include "backup/backup.hpp"
#include "backup/close_history.hpp"
#include "backup/extra_keys.hpp"
#include "backup/find_origin.hpp"
#include "backup/version_lead.hpp"
#include "base/ensure.hpp"
#include "base/hash.hpp"

namespace starling::backup {
namespace {

RestoreRule rule_of(const RestoreOptions& options, const Metadata& metadata, std::uint64_t now_ms) {
  RestoreRule rule{.mode = options.mode,
                   .dry_run = options.dry_run,
                   .source = hash64(metadata.cluster) | 1,
                   .updates_restored = options.mode == RestoreMode::join};
  if (options.min_ttl)
    rule.deadline_min = options.min_ttl == 0ms ? 0 : now_ms + static_cast<std::uint64_t>(options.min_ttl->count());
  return rule;
}

/// Returns whether the chain was undamaged.
Outcome<bool> restore_directory(const Environment& environment, const Chain& chain, const RestoreOptions& options,
                                KeyWriter& writer) {
  // Deletes come first, because a wrong import may have filled the disks.
  if (options.mode == RestoreMode::exact) {
    auto names = saved_names(chain, options, environment.observer);
    if (!names) return std::unexpected(names.error());
    auto removed =
        visit_extra_keys(environment, *names, options, writer.visitor()).and_then([&] { return writer.finish(); });
    if (!removed) return std::unexpected(removed.error());
  }
  BackupReader reader(chain, environment.observer, options, writer.visitor());
  reader.read_all([&] { return writer.continues(); });
  return writer.finish().transform([&] { return !reader.damaged(); });
}

}  // namespace

Outcome<> restore_backup(const Environment& environment, Chain& chain, const RestoreOptions& options,
                         const std::string& cluster_id, RestoreCounts& counts) {
  const Metadata& metadata = chain.front().metadata;
  ensure(!metadata.locked(), "a backup that cannot be decrypted would look empty");
  const bool exact = options.mode == RestoreMode::exact;
  const bool streamed = metadata.input != nullptr;
  if (exact && streamed && metadata.may_lack_writes())
    return exact_refusal(chain.front(), "may lack acknowledged writes");
  const auto no_items = why_no_items(environment, chain);
  if (!no_items) return std::unexpected(no_items.error());
  if (*no_items && !streamed)
    if (auto none = ItemCheck{*no_items}.check_all(environment, chain, options); !none) return none;
  const auto origin = find_origin(environment, chain, cluster_id);
  if (!origin) return std::unexpected(origin.error());
  auto defaults = api::Buckets(environment.client).list(outage_timeout);
  if (!defaults && !exact && defaults.error().code == api::ErrorCode::unsupported) defaults = DefaultsByBucket();
  if (!defaults) return cluster_error(defaults.error());
  DefaultsByBucket declared = *defaults;
  if (auto done = declare_atomic_items(environment, metadata, options, declared); !done) return done;
  const ItemCheck items{*no_items, metadata.buckets, declared};
  if (!*no_items && !streamed)
    if (auto same = items.check_all(environment, chain, options); !same) return same;
  if (!options.dry_run) {
    defaults = std::move(declared);
    restore_version_lead(environment, metadata.cluster, metadata.version_lead);
  }
  const RestoreRule rule = rule_of(options, metadata, environment.now_ms());  // asks a node, which callbacks cannot
  const auto ring = environment.client.ring();
  if (!ring) return cluster_error(ring.error());
  const auto partitions = static_cast<std::uint32_t>(ring->assignment.size());
  RestoredHistory history(metadata.partitions, partitions, options.has_everything());
  const bool closes = origin->foreign_id != 0 && !options.dry_run;
  KeyWriter writer(environment, chain, rule, *origin, *std::move(defaults), !*no_items, counts,
                   closes ? &history : nullptr);
  const bool compares_dots = origin->foreign_id != 0 && partitions == metadata.partitions;
  const auto undamaged = streamed ? restore_archive(environment, chain, options, items, *origin, compares_dots, writer)
                                  : restore_directory(environment, chain, options, writer);
  if (!undamaged) return std::unexpected(undamaged.error());
  if (closes && *undamaged) close_restored(environment, partitions, history);
  if (*undamaged) return writer.check_complete();
  return local_error(fmt::format("{} {}restored, but not all: the backup is {}{}",
                                 count_keys_and_items(counts.restored(), counts.items.restored()),
                                 options.dry_run ? "would be " : "",
                                 metadata.finished() ? "damaged"
                                 : streamed          ? "incomplete"
                                                     : "unfinished",
                                 streamed ? ", so no key was deleted" : ""));
}

}  // namespace starling::backup
