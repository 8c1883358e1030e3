#pragma once

#include <optional>

#include "backup/core/records.hpp"

namespace starling::backup {

/// Works out a partition's *clock*: a version vector of which the backup has every write, or its successor. A restore
/// into another cluster ends by adopting it (core/history_closing.hpp).
///
/// A page's contexts cover all that its replicas had seen, so under load they exceed the clock, and the restored rows
/// could not be freed. A probe before the first page bounds what they really need.
class PartitionClock {
 public:
  /// Notes the answer to Cluster::probe(). Without one, no context is trimmed.
  void on_probe(const api::StoredSummaries& probe);
  /// Returns whether the first read is better repeated, because its replicas have not yet seen what the probe has.
  bool is_too_early(BytesView encoded);
  /// Notes StoredPage::clock, or that of the summaries. An older node sends none, and the backup then has none.
  void on_read(BytesView encoded);
  /// Takes the writes that were issued after the probe out of the context, if the replicas had all siblings by then.
  /// A sibling cannot have replaced a write that did not exist yet.
  void trim_context(Record& record) const;
  /// Returns the record that holds the clock, if there is one.
  std::optional<Record> record() const;

 private:
  causal::VersionVector common_, issued_;  ///< of the probe
  causal::VersionVector clock_;
  bool has_read_{};
  bool is_known_ = true;  ///< an empty clock is known too, as that of a partition without writes
  bool is_exceeded_{};    ///< by the last page
  int repeats_{};
};

/// Returns the clock if this is its record.
std::optional<causal::VersionVector> clock_in(const Record& record);

}  // namespace starling::backup
