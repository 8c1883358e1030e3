#pragma once

#include <optional>
#include <vector>

#include "coordinator/disputes.hpp"
#include "coordinator/page_reader.hpp"

namespace starling::coordinator {

/// The base of the requests that read a collection, or keys of any kind by their names. Joins the replicas' pages, and
/// repairs the rows that differ.
///
/// Outlines must never be stored. So if those of a collection differ, a further round reads and repairs the items.
class ItemReader : public PageReader {
 public:
  Progress begin(Step& step);
  Progress on_part_done(Step& step);

 protected:
  ItemReader(port::QuorumLevel level, std::uint32_t limit, const Step& step)
      : PageReader(level), budget_(limit, step), rows_per_round_(budget_.rows) {}
  ItemReader(ItemReader&&) = default;
  ItemReader& operator=(ItemReader&&) = default;
  ~ItemReader() = default;

  Progress read_items(storage::ItemScan items, bool names_only, Step& step);
  /// Has later rounds read more rows, so that a run of deleted items takes few round trips.
  void widen(const Step& step) { rows_per_round_ = std::min(4 * rows_per_round_, step.config.scan_rows_max); }
  Progress on_pages(std::vector<storage::ScanAnswer> pages, Step& step) override;
  /// Appends the dots of those values of a joined row that one of the replicas lacks, if the cluster is linked.
  void add_unshared(const causal::Object& row, std::vector<causal::Dot>& dots) const;

  PageBudget budget_;
  bool wants_receipts_{};

 private:
  /// Begins the round for the next page, or for the same one again.
  virtual Progress read_next(Step& step) = 0;
  virtual Progress on_items(storage::ScanAnswer joined, Step& step) = 0;

  void repair(const ring::Key& key, const std::vector<storage::ScanAnswer>& pages, Step& step) const;

  std::uint32_t rows_per_round_;
  std::vector<Bytes> unrepaired_;      ///< the sort keys for that further round
  storage::ScanAnswer joined_;         ///< waits for it
  std::vector<causal::Dot> unshared_;  ///< ascending; see add_unshared()
  std::optional<Disputes> disputes_;
};

}  // namespace starling::coordinator
