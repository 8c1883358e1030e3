#include <fmt/format.h>

#include "backup/backup.hpp"

namespace starling::backup {

Outcome<> restore_buckets(const Environment& environment, const Metadata& metadata, const RestoreOptions& options,
                          const std::string& cluster) {
  const bool exact = options.mode == RestoreMode::exact;
  if (metadata.buckets.empty() && !exact) return {};
  api::Buckets buckets(environment.client);
  const auto present = buckets.list(outage_timeout);
  if (!present) return cluster_error(present.error());
  DefaultsByBucket wanted = metadata.buckets;
  const api::BucketDefaults unset{false, std::chrono::milliseconds::zero(), api::Level(), api::Level(), true, false};
  if (exact)
    for (const auto& entry : *present) wanted.try_emplace(entry.first, unset);
  Outcome<> outcome;
  for (auto& [name, saved] : wanted) {
    const auto found = present->find(name);
    if (!selects(options.buckets, name) || same_defaults(found != present->end() ? found->second : unset, saved))
      continue;
    if (environment.observer.cancelled()) return local_error("interrupted");
    // Release 0.4.0 would refuse the option.
    if (saved.compress == true && (found == present->end() || found->second.compress != false)) saved.compress.reset();
    if (saved.atomic_items == has_atomic_items(*present, name)) saved.atomic_items.reset();
    // The restore itself has declared the bucket's items, before it wrote them.
    api::BucketDefaults declared = unset;
    declared.atomic_items = true;
    const bool has_own = found != present->end() &&
                         !(has_atomic_items(metadata.buckets, name) && same_defaults(found->second, declared));
    std::string fate = metadata.buckets.contains(name) ? "restored" : "removed: the backup has none";
    if (options.keep_defaults) {
      fate = "not restored, because of --keep-defaults";
    } else if (!options.has_whole_buckets()) {
      fate = fmt::format("not restored, because of {}", options.collection.empty() ? "--prefix" : "--collection");
    } else if (!RestoreRule{options.mode}.overwrites() && (has_own || metadata.cluster == cluster)) {
      fate = "differ from the saved ones, and stay: --replace restores them";
    } else if (options.dry_run) {
      fate = fmt::format("would be {} (that needs the role admin)", fate);
    } else if (const auto report = buckets.set(name, saved); !report) {
      const bool is_denied = report.error().code == api::ErrorCode::denied;
      if (!is_denied && !saved.atomic_items) return cluster_error(report.error());
      fate = "NOT restored: " + (is_denied ? "repeat the restore with the role admin" : report.error().message);
      if (exact || !is_denied) outcome = cluster_error(report.error());
    }
    environment.observer.note(fmt::format("defaults of bucket {} {}", quote_key(name), fate));
  }
  return outcome;
}

}  // namespace starling::backup
