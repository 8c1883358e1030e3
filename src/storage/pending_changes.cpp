#include "storage/pending_changes.hpp"

#include <algorithm>
#include <variant>

namespace starling::storage {

void PendingChanges::add_write(const Access& write, const causal::VersionVector& base) {
  if (bases_.size() == writes_.size()) bases_.emplace_back();
  bases_[writes_.size()] = base;
  writes_.push_back({write.partition, write.key.token});
}

void PendingChanges::add(const Command& command) {
  if (is_read(command) || is_any_of<KeepHint, KeepPayload, SettleHints>(command)) return;
  if (const auto* remove = std::get_if<RemoveExpired>(&command)) {
    for (const Put& put : remove->puts) partitions_.push_back(put.partition);
    for (const Merge& merge : remove->merges) partitions_.push_back(merge.partition);
    partitions_.erase(std::unique(partitions_.begin(), partitions_.end()), partitions_.end());
    return;
  }
  if (const auto* linked = std::get_if<MergeLinked>(&command)) {
    for (const MergeLinked::Partition& page : linked->partitions) partitions_.push_back(page.partition);
    return;
  }
  // A command that is not listed hides everything, so a new one cannot expose unsynced changes by omission.
  if (const auto* page = std::get_if<MergePage>(&command))
    partitions_.push_back(page->partition);
  else if (const auto* reap = std::get_if<Reap>(&command))
    partitions_.push_back(reap->partition);
  else if (const auto* strip = std::get_if<StripRows>(&command))
    partitions_.push_back(strip->partition);
  else if (const auto* drop = std::get_if<DropPartition>(&command))
    partitions_.push_back(drop->partition);
  else if (const auto* absent = std::get_if<DeleteAbsent>(&command))
    partitions_.push_back(absent->keys.partition);
  else
    hides_all_ = true;
}

void PendingChanges::clear() {
  writes_.clear();
  partitions_.clear();
  hides_all_ = false;
}

bool PendingChanges::hides(PartitionId partition, Token token) const {
  return hides_all_ || std::ranges::contains(partitions_, partition) ||
         std::ranges::find(writes_, Write{partition, token}) != writes_.end();
}

const causal::VersionVector* PendingChanges::base_before(PartitionId partition) const {
  const auto first = std::ranges::find(writes_, partition, &Write::partition);
  return first == writes_.end() ? nullptr : &bases_[static_cast<std::size_t>(first - writes_.begin())];
}

}  // namespace starling::storage
