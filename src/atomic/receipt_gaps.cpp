#include "atomic/receipt_gaps.hpp"

#include <algorithm>
#include <vector>

#include "atomic/receipt_cache.hpp"

namespace starling::atomic {

namespace {

constexpr Instant no_gap{Duration::min()};

std::uint64_t age_of(Instant end, Instant now) {
  return end == no_gap ? UINT64_MAX : static_cast<std::uint64_t>((now - end) / 1ms);
}

Instant end_of(std::uint64_t age_ms, Instant now) {
  if (age_ms == UINT64_MAX) return no_gap;
  return now - std::chrono::milliseconds(std::min<std::uint64_t>(age_ms, ReceiptCache::lifetime / 1ms));
}

}  // namespace

/// Every receipt was sent to a majority, so the best majority of the sources decides.
Instant ReceiptGaps::Gap::end() const {
  std::vector<Instant> ends;
  ends.reserve(sources.size());
  for (const auto& [source, end] : sources) ends.push_back(end);
  std::ranges::sort(ends);
  return ends[ends.size() / 2];
}

bool ReceiptGaps::open(PartitionId partition, const ring::Ring& ring, NodeId self, Instant now) {
  const auto known = gaps_.find(partition);
  if (known != gaps_.end() && known->second.version == ring.version(partition)) return false;
  Gap gap{ring.version(partition), known == gaps_.end() ? no_gap : known->second.end()};
  for (const NodeId source : ring.preference_list(partition)) gap.sources[source] = source == self ? gap.previous : now;
  gaps_[partition] = std::move(gap);
  return true;
}

void ReceiptGaps::on_copied(NodeId source, std::uint64_t remembered_ms, Instant now) {
  for (auto& [partition, gap] : gaps_)
    if (const auto found = gap.sources.find(source); found != gap.sources.end())
      found->second = std::min(found->second, end_of(remembered_ms, now));
}

std::uint64_t ReceiptGaps::remembered_ms(PartitionId partition, Instant now) const {
  const auto found = gaps_.find(partition);
  return age_of(found == gaps_.end() ? no_gap : found->second.end(), now);
}

std::uint64_t ReceiptGaps::remembered_ms(NodeId owner, Epoch epoch, const ring::Ring& ring, Instant now) const {
  Instant latest = no_gap;
  for (const auto& [partition, gap] : gaps_)
    if (ring.owns(owner, partition)) latest = std::max(latest, gap.version < epoch ? gap.end() : gap.previous);
  return age_of(latest, now);
}

}  // namespace starling::atomic
