#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

/// Decides which scheduled backups stay. Their order comes from a number in each manifest, because the clock of any
/// run may have been wrong.
namespace starling::backup {

/// Describes one backup in the directory of a schedule.
struct ScheduledBackup {
  std::string name;
  std::string base{};        ///< the name of the backup that the manifest builds on; empty for a full backup
  std::uint64_t sequence{};  ///< 0 before the manifests had one
  std::string begun{};       ///< orders backups without a sequence
  bool damaged{};            ///< its chain has been found damaged
  bool pinned{};             ///< a backup outside the schedule builds on it
  bool incomplete{};         ///< it has read too few replicas to have every acknowledged write
};

/// A full backup and its increments, each after its base.
struct ScheduledChain {
  std::string name;  ///< of the full backup, which may be missing
  std::vector<std::string> backups;
  bool damaged{};
  bool pinned{};
  bool incomplete{};  ///< all its backups are
};

/// Returns whether the schedule gives such names: "backup-TIME", and "backup-TIME+TIME" for an increment.
bool is_scheduled_name(std::string_view name);
/// Returns the name of a backup taken at this time, in ms since 1970. `chain` is empty for a full backup.
std::string scheduled_name(std::string_view chain, std::int64_t time_ms);

/// Gives each backup without a sequence that of the last one begun before it. An earlier release may have taken it
/// after a downgrade. One that claims to be from after `now` stays the oldest.
void place_unnumbered(std::vector<ScheduledBackup>& backups, std::string_view now);
/// Groups backups by their bases. Returns the chains, the newest first.
std::vector<ScheduledChain> group_chains(std::vector<ScheduledBackup> backups);
/// Returns the chains that are older than the newest `keep` undamaged ones, the oldest first. The caller must have
/// verified the newest undamaged chain, which is never among them. Nor is the newest complete one.
std::vector<ScheduledChain> surplus_chains(const std::vector<ScheduledChain>& chains, std::size_t keep);

}  // namespace starling::backup
