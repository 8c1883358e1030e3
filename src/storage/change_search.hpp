#pragma once

#include <cstddef>
#include <cstdint>

#include "storage/changes/change_tracker.hpp"
#include "storage/feed_commands.hpp"
#include "storage/row_page.hpp"

namespace starling::storage {

/// Finds the changes of partitions for one command: in the cache if it reaches back far enough, and otherwise by a walk
/// over the index. It changes nothing, so a deferred search may run again. As in RowPage, an outer failure is the
/// engine's, and an inner one is a damaged row.
class ChangeSearch {
 public:
  struct Partition {
    const RemainingKeys& keys;
    const causal::Seen& seen;
    const ReapedDots& reaped;
    const causal::Seen& since;  ///< resolved
  };

  ChangeSearch(Engine& engine, const causal::Baselines& baselines, const ChangeTracker& tracker, std::uint64_t now_ms)
      : engine_(engine), baselines_(baselines), tracker_(tracker), now_ms_(now_ms) {}

  /// Returns the next page of a link's pass. It may exceed the command's bytes by its first row.
  Result<Result<ChangedRows>> read(const ReadChanges& command, const Partition& partition, bool resync);
  /// Returns the next names for the change feed, without ChangedKeys::seen.
  Result<Result<ChangedKeys>> find(const FindChanged& command, const Partition& partition, std::size_t names_max);
  Result<Result<ListHeldAnswer>> list_held(const RemainingKeys& keys);

  /// Returns the size of the rows that read() has returned, and of one that did not fit.
  std::size_t bytes() const { return bytes_; }
  /// Returns whether the walks have taken so long that other commands should run.
  bool has_walked_enough() const;

 private:
  /// Adds the keys' rows to the page, and returns how far it has come. It stops at a key without a row.
  Result<Result<ring::Key>> read_keys(std::vector<const ring::Key*> keys, const causal::Seen& known,
                                      std::size_t bytes_max, ChangedRows& page, bool& lacks_row);
  /// Also resyncs if the reader may lack a reaped delete, because a walk cannot tell which dots those are.
  Result<Result<ChangedRows>> walk(const Partition& partition, std::size_t bytes_max, bool resync);
  /// Adds the row if it has a dot outside `known`.
  Result<RowPage::Verdict> take_row(const ring::Key& key, BytesView row, const causal::Seen& known,
                                    std::size_t bytes_max, ChangedRows& page);

  Engine& engine_;
  const causal::Baselines& baselines_;
  const ChangeTracker& tracker_;
  std::uint64_t now_ms_;
  std::size_t bytes_{};
  std::size_t summaries_walked_{};
  std::size_t rows_walked_{};
};

/// Returns a page over the plain rows among these keys.
RowPage plain_rows_of(const RemainingKeys& keys, std::size_t rows_max);

}  // namespace starling::storage
