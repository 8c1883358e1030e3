#include "backup/version_lead.hpp"

#include <fmt/format.h>

#include "starling/backup.hpp"

namespace starling::backup {

Outcome<std::chrono::milliseconds> read_version_lead(const Environment& environment) {
  const auto info = environment.member_info();
  if (!info) return cluster_error(info.error());
  return info->version_lead;
}

void restore_version_lead(const Environment& environment, std::string_view saved_cluster,
                          std::chrono::milliseconds lead) {
  if (lead.count() <= 0) return;
  const auto present = environment.member_info();
  if (present && present->cluster_id == saved_cluster) return;
  const std::uint64_t time_ms = environment.now_ms() + static_cast<std::uint64_t>(lead.count());
  const auto raised = api::Backup(environment.client, 0).raise_versions(time_ms, outage_timeout);
  if (raised) return;
  api::Error error = raised.error();
  if (error.code == api::ErrorCode::denied) error.message = "repeat the command with the role admin";
  if (lacks_method(error)) error.message = "upgrade all nodes, finish the upgrade, and repeat the command";
  error.message = fmt::format(
      "the saved versions are up to {} min ahead of the clock, and this cluster's were NOT raised, so a lock may get a "
      "lower fencing token than it had: {}",
      std::chrono::ceil<std::chrono::minutes>(lead).count(), error.message);
  environment.observer.skipped(cluster_error(std::move(error)).error());
}

}  // namespace starling::backup
