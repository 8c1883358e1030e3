#include "port/site_progress.hpp"

#include <algorithm>
#include <utility>

namespace starling::port {

namespace {

/// A site exchanges its homes about once a second.
constexpr std::uint64_t steady_contact_ms = 10'000;
/// A member may learn so much later that it must not serve a site.
constexpr std::uint64_t closing_ms = 10'000;

/// Returns whether this site has given up waiting for the other, and does not serve it.
bool is_closed_here(const ring::Sites& sites, ClusterId site) {
  const ring::Link* link = sites.find_link(site);
  const ring::Consumer* consumer = sites.find_consumer(site);
  return (link == nullptr || link->suspended) && (consumer == nullptr || !consumer->is_served());
}

}  // namespace

// A confirmation replaces the last one, because a consumer may have been rolled back.
void SiteProgress::confirm(const std::string& consumer, wire::Confirmation confirmation, std::uint64_t now_ms) {
  Confirmed& known = confirmations_[{consumer, confirmation.partition}];
  if (confirmation.delivered_ms >= known.copying_since_ms) {
    known.copied = std::exchange(known.copying, confirmation.seen);
    known.copying_since_ms = now_ms;
  }
  known.copying_since_ms = std::min(known.copying_since_ms, now_ms);  // the clocks may have been set back
  known.last = std::move(confirmation);
  if (now_ms < known.heard_ms || now_ms > known.heard_ms + 3 * steady_contact_ms) known.heard_since_ms = now_ms;
  known.heard_ms = now_ms;
  known.contact_ms = now_ms >= known.heard_since_ms + steady_contact_ms ? now_ms : std::min(known.contact_ms, now_ms);
}

// The time may fall, because the source's clocks may have been ahead.
void SiteProgress::deliver(ClusterId source, PartitionId partition, std::uint64_t time_ms) {
  delivered_ms_[{source, partition}] = time_ms;
}

void SiteProgress::set_served(ClusterId source, std::vector<ClusterId> sites) {
  for (const ClusterId site : sites) closed_ms_.erase(site);
  served_[source] = std::move(sites);
}

bool SiteProgress::is_closed(const ring::Sites& sites, ClusterId site) const {
  const auto passes_nothing_on = [&](const ring::Link& link) {
    const auto served = served_.find(link.cluster);
    return is_closed_here(sites, link.cluster) ||
           (served != served_.end() && std::ranges::count(served->second, site) == 0);
  };
  return is_closed_here(sites, site) && std::ranges::all_of(sites.links, passes_nothing_on);
}

void SiteProgress::poll(const ring::Sites& sites, WallTime now) {
  const auto note = [&](ClusterId site) {
    if (now.unix_ms != 0 && is_closed(sites, site)) closed_ms_.try_emplace(site, now.unix_ms + closing_ms);
  };
  for (const ring::Link& link : sites.links) note(link.cluster);
  for (const ring::Consumer& consumer : sites.consumers) {
    if (!consumer.is_site()) continue;
    note(consumer.cluster);
    if (consumer.suspended) once_suspended_.insert(consumer.cluster);
  }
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
  std::erase_if(served_, [&](const auto& entry) { return sites.find_link(entry.first) == nullptr; });
  std::erase_if(closed_ms_, [&](const auto& entry) {
    const bool is_known = sites.find_link(entry.first) != nullptr || sites.find_consumer(entry.first) != nullptr;
    return !is_known || !is_closed(sites, entry.first);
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

std::uint64_t SiteProgress::heard_ms(const std::string& consumer, PartitionId partition) const {
  const auto found = confirmations_.find({consumer, partition});
  return found != confirmations_.end() ? found->second.heard_ms : 0;
}

std::uint64_t SiteProgress::contact_ms(const std::string& consumer, PartitionId partition) const {
  const auto found = confirmations_.find({consumer, partition});
  return found != confirmations_.end() ? found->second.contact_ms : 0;
}

std::uint64_t SiteProgress::closed_ms(ClusterId site) const {
  const auto found = closed_ms_.find(site);
  return found != closed_ms_.end() ? found->second : UINT64_MAX;
}

}  // namespace starling::port
