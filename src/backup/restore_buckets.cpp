#include <fmt/format.h>

#include "backup/backup.hpp"

namespace starling::backup {

Outcome<> restore_buckets(const Environment& environment, const Metadata& metadata, const RestoreOptions& options,
                          const std::string& cluster) {
  if (metadata.buckets.empty()) return {};
  api::Buckets buckets(environment.client);
  const auto present = buckets.list(outage_timeout);
  if (!present) return cluster_error(present.error());
  for (const auto& [name, saved] : metadata.buckets) {
    const auto found = present->find(name);
    if (!selects(options.buckets, name) || (found != present->end() && same_defaults(found->second, saved))) continue;
    if (environment.observer.cancelled()) return local_error("interrupted");
    std::string_view fate = "restored";
    if (!options.prefix.empty()) {
      fate = "not restored, because of --prefix";
    } else if (!options.replace && (found != present->end() || metadata.cluster == cluster)) {
      fate = "differ from the saved ones, and stay: --replace restores them";
    } else if (const auto report = buckets.set(name, saved); !report) {
      if (report.error().code != api::ErrorCode::denied) return cluster_error(report.error());
      fate = "NOT restored: repeat the restore with the role admin";
    }
    environment.observer.note(fmt::format("defaults of bucket {} {}", quote_key(name), fate));
  }
  return {};
}

}  // namespace starling::backup
