#include "port/site_progress.hpp"

#include <algorithm>
#include <utility>

namespace starling::port {

// A confirmation replaces the last one, because a consumer may have been rolled back.
void SiteProgress::confirm(const std::string& consumer, wire::Confirmation confirmation, std::uint64_t now_ms) {
  Confirmed& known = confirmations_[{consumer, confirmation.partition}];
  if (confirmation.delivered_ms >= known.copying_since_ms) {
    known.copied = std::exchange(known.copying, confirmation.seen);
    known.copying_since_ms = now_ms;
  }
  known.copying_since_ms = std::min(known.copying_since_ms, now_ms);  // the clocks may have been set back
  known.last = std::move(confirmation);
}

void SiteProgress::deliver(ClusterId source, PartitionId partition, std::uint64_t time_ms) {
  std::uint64_t& known = delivered_ms_[{source, partition}];
  known = std::max(known, time_ms);
}

void SiteProgress::on_ring(const ring::Ring& ring, NodeId self) {
  const ring::Sites& sites = ring.policy().sites;
  std::erase_if(confirmations_, [&](const auto& entry) {
    const auto& [consumer, partition] = entry.first;
    return sites.find_consumer(consumer) == nullptr || !ring.owns(self, partition);
  });
  std::erase_if(delivered_ms_, [&](const auto& entry) {
    const auto& [source, partition] = entry.first;
    return sites.find_link(source) == nullptr || !ring.owns(self, partition);
  });
}

const wire::Confirmation* SiteProgress::confirmation(const std::string& consumer, PartitionId partition) const {
  const auto found = confirmations_.find({consumer, partition});
  return found != confirmations_.end() ? &found->second.last : nullptr;
}

std::uint64_t SiteProgress::delivered_ms(ClusterId source, PartitionId partition) const {
  const auto found = delivered_ms_.find({source, partition});
  return found != delivered_ms_.end() ? found->second : 0;
}

std::vector<causal::Seen> SiteProgress::witnesses(const ring::Ring& ring, PartitionId partition) const {
  std::vector<causal::Seen> all;
  for (const ring::Consumer& consumer : ring.policy().sites.consumers) {
    if (consumer.suspended || consumer.paused) continue;
    const wire::Confirmation* confirmed = confirmation(consumer.name, partition);
    all.push_back(confirmed != nullptr ? confirmed->seen : causal::Seen());
    if (confirmed != nullptr && consumer.is_site() && ring.policy().sites.homes.has_home_at(ring.cluster()))
      all.push_back(confirmations_.at({consumer.name, partition}).copied);
  }
  return all;
}

std::uint64_t SiteProgress::delivered_by_all_ms(const ring::Ring& ring, PartitionId partition) const {
  std::uint64_t earliest = UINT64_MAX;
  for (const ring::Link& link : ring.policy().sites.links)
    if (!link.suspended && !link.paused) earliest = std::min(earliest, delivered_ms(link.cluster, partition));
  return earliest;
}

}  // namespace starling::port
