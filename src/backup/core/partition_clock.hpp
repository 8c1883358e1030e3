#pragma once

#include <optional>

#include "backup/core/records.hpp"

namespace starling::backup {

/// Works out a partition's *clock*: a version vector of which the backup has every write, or its successor. A restore
/// into another cluster ends by adopting it (core/history_closing.hpp).
class PartitionClock {
 public:
  /// Notes StoredPage::clock, or that of the summaries. An older node sends none, and the backup then has none.
  void on_read(BytesView encoded);
  /// Returns the record that holds the clock, if there is one.
  std::optional<Record> record() const;

 private:
  causal::VersionVector clock_;
  bool has_read_{};
};

/// Returns the clock if this is its record.
std::optional<causal::VersionVector> clock_in(const Record& record);

}  // namespace starling::backup
