#include "storage/unstripped_rows.hpp"

#include <algorithm>
#include <utility>

namespace starling::storage {

namespace {

/// Writes that overtake each other leave fewer entries, and would start one pass after the other.
constexpr std::size_t unstripped_entries_min = 4;
constexpr std::size_t context_entry_bytes = 10;
constexpr std::uint64_t unstripped_rows_min = 16;

}  // namespace

void UnstrippedRows::add(const causal::Object& stored) {
  const std::size_t entries = stored.context.differences().size() + (stored.context.baseline() ? 1 : 0);
  if (entries < unstripped_entries_min || !stored.live()) return;
  std::size_t value_bytes = 0;
  for (const causal::Sibling& sibling : stored.siblings) value_bytes += sibling.value.size();
  if (3 * entries * context_entry_bytes < value_bytes) return;
  ++rows_;
  contexts_.join(stored.context);
}

bool UnstrippedRows::is_due(const causal::Seen& seen, std::uint64_t rows) const {
  if (!position_.bytes.empty()) return true;
  if (rows_ < std::max(unstripped_rows_min, rows / 8)) return false;
  // Under load, `seen` always lacks some of the latest dots.
  causal::VersionVector uncovered(contexts_.entries());
  uncovered.drop_covered_by(seen.base());
  return 2 * uncovered.size() <= contexts_.size();
}

void UnstrippedRows::advance(ring::Key position) {
  if (position_.bytes.empty()) *this = {};  // what comes during the pass counts towards the next
  position_ = std::move(position);
}

}  // namespace starling::storage
