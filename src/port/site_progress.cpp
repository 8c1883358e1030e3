#include "port/site_progress.hpp"

#include <algorithm>
#include <utility>

namespace starling::port {

// A confirmation replaces the last one, because a consumer may have been rolled back.
void SiteProgress::confirm(const std::string& consumer, wire::Confirmation confirmation) {
  const PartitionId partition = confirmation.partition;
  confirmations_[{consumer, partition}] = std::move(confirmation);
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
  return found != confirmations_.end() ? &found->second : nullptr;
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
