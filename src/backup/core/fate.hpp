#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

namespace starling::backup {

enum class RestoreMode : std::uint8_t {
  join,     ///< later writes and deletes stay
  missing,  ///< later writes stay, and absent keys get the saved values
  replace,  ///< the saved values replace later writes and deletes, unless all have expired
  exact,    ///< likewise, and a key without unexpired saved values is deleted
};

/// How a restore treats each key.
struct RestoreRule {
  RestoreMode mode{};
  bool dry_run{};                               ///< finds each key's fate, and writes nothing
  std::optional<std::uint64_t> deadline_min{};  ///< earlier deadlines become this one; 0: never. Not for a join
  std::uint64_t deadline_tolerance_ms{};        ///< an atomic key's deadline that differs by no more counts as equal
  /// A hash of the id of the cluster that the backup is of; 0 for an import. It marks restored atomic keys.
  std::uint64_t source{};
  bool updates_restored{};  ///< an atomic key that an older backup of that cluster wrote last gets the saved value

  bool overwrites() const { return mode == RestoreMode::replace || mode == RestoreMode::exact; }
  /// Returns the deadline with which a saved value is written.
  std::uint64_t deadline(std::uint64_t saved) const {
    return saved == 0 || deadline_min == 0U ? 0 : std::max(saved, deadline_min.value_or(0));
  }
};

/// What a restore did to a key.
enum class Fate : std::uint8_t {
  created,  ///< the key was absent
  changed,
  unchanged,  ///< the key already had the saved values
  kept,       ///< the key has other values, or another deadline
  deleted,    ///< the key was deleted since, and stays so
  expired,
  removed,   ///< the backup has no value, and the key lost some
  outlives,  ///< an increment deletes the atomic key, but it has been written here since its restore
  none,      ///< the backup has no value, and nothing changed
};

}  // namespace starling::backup
