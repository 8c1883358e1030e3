#include "storage/partition_index.hpp"

#include <algorithm>

namespace starling::storage {

void PartitionIndex::read_all() {
  complete_ = true;
  tree_.fit();
}

void PartitionIndex::change(const ring::Key& key, const RowShare& before, const RowShare& after) {
  const bool was_read = complete_ || key <= read_to_;
  if (was_read && tree_.partition().contains(key.token)) tree_.change(key.token, before, after);
  if (after.expiry != 0) searched_deadline_ = std::min(searched_deadline_, after.expiry);
}

void PartitionIndex::on_searched(TokenRange leaf, const ring::Key& after, const ring::Key& complete_to,
                                 std::uint64_t earliest) {
  if (after > ring::Key{.bytes = {}, .token = leaf.first}) {
    if (!leaf.contains(searched_to_.token) || after > searched_to_) return;
    earliest = std::min(earliest, searched_deadline_);
  }
  if (complete_to.bytes.empty() || leaf.last < complete_to.token) return tree_.set_deadline(leaf.first, earliest);
  if (!leaf.contains(complete_to.token)) return;
  searched_to_ = complete_to;
  searched_deadline_ = earliest;
}

}  // namespace starling::storage
