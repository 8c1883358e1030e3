#include "backup/core/change_search.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"

namespace starling::backup {
namespace {

/// Sorts ranges, and joins those that overlap or touch.
format::ScanRanges united(format::ScanRanges ranges) {
  std::ranges::sort(ranges, [](const auto& a, const auto& b) { return a.first.value < b.first.value; });
  format::ScanRanges result;
  for (const format::ScanRange& range : ranges) {
    if (!result.empty() && (range.first <= result.back().last || range.first.value - 1 == result.back().last.value))
      result.back().last = std::max(result.back().last, range.last);
    else
      result.push_back(range);
  }
  return result;
}

format::ScanRanges without(const format::ScanRanges& ranges, const format::ScanRanges& holes) {
  format::ScanRanges result;
  for (format::ScanRange rest : ranges) {
    bool covered = false;
    auto hole = std::ranges::lower_bound(holes, rest.first, {}, &format::ScanRange::last);
    for (; !covered && hole != holes.end() && hole->first <= rest.last; ++hole) {
      if (rest.first < hole->first) result.push_back({rest.first, {hole->first.value - 1}});
      covered = rest.last <= hole->last;
      rest.first.value = hole->last.value + 1;
    }
    if (!covered) result.push_back(rest);
  }
  return result;
}

}  // namespace

ChangeSearch::ChangeSearch(IndexCursor base, const std::vector<Bytes>& summaries) : base_(std::move(base)) {
  for (const Bytes& bytes : summaries) {
    auto summary = format::decode_summary(bytes);
    // That replica may be the only one with some write, so the others' summaries cannot rule out any range.
    if (!summary) {
      replicas_.clear();
      break;
    }
    // Replicas are mostly equal, and are then compared once.
    const auto equal = std::ranges::find(replicas_, summary->leaves, &format::PartitionSummary::leaves);
    if (equal == replicas_.end())
      replicas_.push_back(*std::move(summary));
    else
      equal->recent.insert(equal->recent.end(), summary->recent.begin(), summary->recent.end());
  }
  subtract(base_.seek({0}).index.rows);
  while (base_.window().tokens.last != all_tokens.last)
    subtract(base_.seek({base_.window().tokens.last.value + 1}).index.rows);
  pass_ = replicas_.empty() ? format::ScanRanges{all_tokens} : recent_changes();
  next_batch();
}

void ChangeSearch::subtract(std::span<const RowIndex::Row> rows) {
  for (format::PartitionSummary& replica : replicas_) {
    const int bits = replica.leaf_bits();
    const std::size_t leaves = replica.leaves.size();
    for (const RowIndex::Row& row : rows)
      if (const auto leaf = (row.token - replica.tokens.first.value) >> bits; leaf < leaves)
        replica.leaves[leaf] -= row.sum;
  }
}

format::ScanRanges ChangeSearch::recent_changes() {
  format::ScanRanges ranges;
  for (format::PartitionSummary& replica : replicas_) {
    std::ranges::sort(replica.recent, {}, &format::RecentChange::bits);
    const int bits = replica.leaf_bits();
    for (const format::RecentChange change : replica.recent) {
      const auto leaf = (change.bits - replica.tokens.first.value) >> bits;
      if (leaf >= replica.leaves.size() || replica.leaves[leaf] == 0) continue;
      const auto saved = base_.seek(change.tokens().first).index.within(change.tokens());
      if (!change.has_sum(saved.empty() ? 0 : saved.front().sum)) ranges.push_back(change.tokens());
    }
  }
  return united(std::move(ranges));
}

format::ScanRanges ChangeSearch::differing_leaves() const {
  format::ScanRanges ranges;
  for (const format::PartitionSummary& replica : replicas_) {
    const std::uint64_t width = std::uint64_t{1} << replica.leaf_bits();
    const std::uint64_t first = replica.tokens.first.value;
    const auto at = [&](std::uint64_t offset) {
      return Token{first + std::min(offset, replica.tokens.last.value - first)};
    };
    for (std::size_t leaf = 0; leaf < replica.leaves.size(); ++leaf)
      if (replica.leaves[leaf] != 0) ranges.push_back({at(leaf * width), at(leaf * width + (width - 1))});
  }
  return united(std::move(ranges));
}

void ChangeSearch::next_batch() {
  if (next_ == pass_.size()) {
    // The recent changes are only hints. The sums decide: every leaf that they leave unexplained is read.
    pass_ = without(differing_leaves(), pass_);
    next_ = 0;
    replicas_.clear();
  }
  batch_.clear();
  if (next_ == pass_.size()) return;
  reached_ = settled_ = pass_[next_].first;
  const Token last = base_.seek(reached_).tokens.last;
  while (next_ < pass_.size() && pass_[next_].first <= last && batch_.size() < format::scan_ranges_max)
    batch_.push_back(pass_[next_++]);
  ensure(!batch_.empty(), "only the end of the search has an empty batch");
  if (batch_.back().last <= last) return;
  const format::ScanRange rest{{last.value + 1}, batch_.back().last};
  batch_.back().last = pass_[next_ - 1].last = last;
  pass_.insert(pass_.begin() + static_cast<std::ptrdiff_t>(next_), rest);
}

bool ChangeSearch::is_changed(const RowIndex::Row& row) const {
  const auto saved = base_.window().index.within({{row.token}, {row.token}});
  if (saved.empty()) return row.sum != 0;
  // Keys that share a token can only be dropped together, so all are saved again.
  return saved.size() > 1 || row.sum != saved.front().sum || row.sum == format::unknown_sum;
}

void ChangeSearch::add(const RowIndex::Row& row) {
  reached_ = {row.token};
  if (row.sum == 0) return;
  if (!is_changed(row)) return unchanged_.push_back(row.token);
  index_.rows.push_back(row);
  subtract({&row, 1});
}

void ChangeSearch::drop_missing(Token last) {
  std::vector<RowIndex::Row> negated;
  for (const format::ScanRange& range : batch_) {
    const format::ScanRange tokens{std::max(range.first, settled_), std::min(range.last, last)};
    for (const RowIndex::Row& row : base_.window().index.within(tokens)) {
      if (std::ranges::binary_search(unchanged_, row.token)) continue;
      index_.dropped.push_back(row.token);
      negated.push_back({row.token, 0 - row.sum});
    }
  }
  subtract(negated);
}

void ChangeSearch::finish_batch() {
  ensure(std::ranges::is_sorted(unchanged_), "the rows of a batch come in order");
  drop_missing(all_tokens.last);
  unchanged_.clear();
  next_batch();
}

std::optional<RowIndex> ChangeSearch::take_part(std::size_t entries_min) {
  if (!replicas_.empty()) return std::nullopt;  // the summaries bound the results of the first pass
  // A saved row counts as deleted only once the scan has passed its token. Further rows may share `reached_`.
  if (settled_ < reached_) drop_missing({reached_.value - 1});
  settled_ = reached_;
  return index_.take_part(reached_, entries_min);
}

RowIndex ChangeSearch::take_index() {
  ensure(batch_.empty(), "the search has ended");
  index_.sort();
  return std::move(index_);
}

}  // namespace starling::backup
