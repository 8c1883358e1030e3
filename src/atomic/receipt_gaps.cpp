#include "atomic/receipt_gaps.hpp"

#include <algorithm>
#include <vector>

#include "atomic/receipt_cache.hpp"

namespace starling::atomic {

namespace {

constexpr Instant no_gap{Duration::min()};
constexpr Instant undated{Duration::max()};

}  // namespace

bool ReceiptGaps::open(PartitionId partition, const ring::Ring& ring, NodeId self) {
  const auto known = gaps_.find(partition);
  if (known != gaps_.end() && known->second.version == ring.version(partition)) return false;
  Gap gap{.version = ring.version(partition), .previous = end_of(partition, ring), .moved = undated};
  for (const NodeId node : ring.preference_list(partition)) gap.sources[node] = node == self ? gap.previous : undated;
  gaps_[partition] = std::move(gap);
  return true;
}

bool ReceiptGaps::date(const ring::Ring& ring, Instant now) {
  bool any_undated = false;
  for (auto& [partition, gap] : gaps_) {
    if (gap.version != ring.version(partition)) gap.moved = std::min(gap.moved, now);
    any_undated |= gap.moved == undated;
  }
  return any_undated;
}

void ReceiptGaps::on_copied(NodeId source, std::uint64_t remembered_ms, Instant now) {
  const std::chrono::milliseconds age(std::min<std::uint64_t>(remembered_ms, ReceiptCache::lifetime / 1ms));
  const Instant end = remembered_ms == UINT64_MAX ? no_gap : now - age;
  for (auto& [partition, gap] : gaps_)
    if (const auto found = gap.sources.find(source); found != gap.sources.end())
      found->second = std::min(found->second, end);
}

Instant ReceiptGaps::end_of(PartitionId partition, const ring::Ring& ring) const {
  const auto found = gaps_.find(partition);
  if (found == gaps_.end()) return no_gap;
  const Gap& gap = found->second;
  if (gap.version == ring.version(partition)) return gap.previous;  // every round still asks the old replicas
  // Each receipt was sent to a majority, so the best majority of the sources decides.
  std::vector<Instant> ends;
  ends.reserve(gap.sources.size());
  for (const auto& [source, end] : gap.sources) ends.push_back(end);
  std::ranges::sort(ends);
  return std::min(gap.moved, ends[ends.size() / 2]);
}

std::uint64_t ReceiptGaps::remembered_ms(PartitionId partition, const ring::Ring& ring, Instant now) const {
  const Instant end = std::min(end_of(partition, ring), now);
  return end == no_gap ? UINT64_MAX : static_cast<std::uint64_t>((now - end) / 1ms);
}

std::uint64_t ReceiptGaps::remembered_ms(NodeId owner, const ring::Ring& ring, Instant now) const {
  std::uint64_t least = UINT64_MAX;
  for (const auto& [partition, gap] : gaps_)
    if (ring.owns(owner, partition)) least = std::min(least, remembered_ms(partition, ring, now));
  return least;
}

}  // namespace starling::atomic
