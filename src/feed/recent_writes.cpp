#include "feed/recent_writes.hpp"

#include <algorithm>

#include "base/hash.hpp"

namespace starling::feed {

using Kind = storage::Written::Kind;

WriteScope WriteScope::of(const wire::ChangeFilter& filter) {
  const bool has_one_bucket = filter.only_listed && filter.buckets.size() == 1;
  return {filter.registers_only, has_one_bucket ? std::optional(hash64(filter.buckets.front())) : std::nullopt};
}

bool WriteScope::includes(Kind kind, std::uint64_t of_bucket) const {
  if (kind == Kind::unknown || kind == Kind::internal) return kind == Kind::unknown;
  return (kind == Kind::registers || !registers_only) && bucket.value_or(of_bucket) == of_bucket;
}

void RecentWrites::add(const storage::Written& written) {
  unpublished_[{written.kind, written.bucket}][written.partition] = ++count_;
}

void RecentWrites::publish() {
  published_ = ++count_;
  for (const auto& [subject, writes] : std::exchange(unpublished_, {}))
    for (const auto& [partition, last] : writes) for_all_[partition] = count_;
}

std::vector<wire::ChangedPartitions::Partition> RecentWrites::after(std::uint64_t known,
                                                                    const WriteScope& scope) const {
  if (known >= count_) return {};
  LastWrites changed;
  const auto add = [&](const LastWrites& writes) {
    for (const auto& [partition, last] : writes)
      if (last > known) changed[partition] = std::max(changed[partition], last);
  };
  if (known < published_) add(for_all_);
  for (const auto& [subject, writes] : unpublished_)
    if (scope.includes(subject.first, subject.second)) add(writes);
  std::vector<wire::ChangedPartitions::Partition> partitions;
  for (const auto& [partition, last] : changed) partitions.push_back({partition, last});
  return partitions;
}

}  // namespace starling::feed
