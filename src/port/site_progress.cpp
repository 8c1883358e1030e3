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
void SiteProgress::confirm(const std::string& consumer, wire::Confirmation confirmation, Instant now,
                           std::uint64_t now_ms, const std::optional<Bytes>& bucket) {
  Confirmed& known = confirmations_[{confirmation.partition, consumer, bucket}];
  if (confirmation.delivered_ms >= known.copying_since_ms) {
    known.copied = std::exchange(known.copying, confirmation.seen);
    known.copying_since_ms = now_ms;
  }
  known.copying_since_ms = std::min(known.copying_since_ms, now_ms);  // the clocks may have been set back
  known.last = std::move(confirmation);
  if (now_ms < known.heard_ms || now_ms > known.heard_ms + 3 * steady_contact_ms) known.heard_since_ms = now_ms;
  known.heard_ms = now_ms;
  known.heard_at = now;
  known.contact_ms = now_ms >= known.heard_since_ms + steady_contact_ms ? now_ms : std::min(known.contact_ms, now_ms);
}

// The time may fall, because the source's clocks may have been ahead.
void SiteProgress::deliver(ClusterId source, PartitionId partition, std::uint64_t time_ms,
                           std::vector<wire::Delivery> upstream) {
  delivered_[{source, partition}] = {time_ms, std::move(upstream)};
}

std::vector<wire::Delivery> SiteProgress::deliveries(const ring::Ring& ring, PartitionId partition) const {
  std::vector<wire::Delivery> all;
  for (const auto& [site, hops] : neighbours(ring).upstream) {
    std::uint64_t time_ms = delivered_ms(site, partition);
    for (const ring::Link& link : ring.policy().sites.links) {
      const auto via = delivered_.find({link.cluster, partition});
      if (via == delivered_.end()) continue;
      // The link's own time has been checked against this site's clocks.
      for (const wire::Delivery& far : via->second.upstream)
        if (far.site == site) time_ms = std::max(time_ms, std::min(far.time_ms, via->second.time_ms));
    }
    all.push_back({site, time_ms});
  }
  return all;
}

void SiteProgress::set_neighbours(ClusterId source, wire::Neighbours neighbours) {
  for (const ClusterId site : neighbours.served) closings_.erase(site);
  neighbours_[source] = std::move(neighbours);
}

wire::Neighbours SiteProgress::neighbours(const ring::Ring& ring) const {
  std::vector<ClusterId> served;
  for (const ring::Consumer& consumer : ring.policy().sites.consumers)
    if (consumer.is_site() && consumer.is_served()) served.push_back(consumer.cluster);
  std::vector<wire::Neighbours::Upstream> all;
  std::vector<ClusterId> paused;
  for (const ring::Link& link : ring.policy().sites.links) {
    all.push_back({link.cluster});
    if (link.paused) paused.push_back(link.cluster);
  }
  for (const auto& [source, theirs] : neighbours_) {
    for (const auto& [site, hops] : theirs.upstream) {
      if (site == ring.cluster() || hops >= wire::site_hops_max) continue;
      const auto known = std::ranges::find(all, site, &wire::Neighbours::Upstream::site);
      if (known == all.end())
        all.push_back({site, hops + 1});
      else
        known->hops = std::min(known->hops, hops + 1);
    }
  }
  return {std::move(served), std::move(all), std::move(paused)};
}

bool SiteProgress::is_closed(const ring::Sites& sites, ClusterId site) const {
  const auto passes_nothing_on = [&](const ring::Link& link) {
    const auto known = neighbours_.find(link.cluster);
    return is_closed_here(sites, link.cluster) ||
           (known != neighbours_.end() && std::ranges::count(known->second.served, site) == 0);
  };
  return is_closed_here(sites, site) && std::ranges::all_of(sites.links, passes_nothing_on);
}

void SiteProgress::poll(const ring::Sites& sites, WallTime now) {
  const auto note = [&](ClusterId site) {
    if (now.unix_ms != 0 && is_closed(sites, site)) closings_.try_emplace(site, Closing{now.unix_ms + closing_ms});
  };
  for (const ring::Link& link : sites.links) note(link.cluster);
  for (const ring::Consumer& consumer : sites.consumers) {
    if (!consumer.is_site()) continue;
    note(consumer.cluster);
    if (consumer.suspended) once_suspended_.insert(consumer.cluster);
  }
}

std::vector<PartitionId> SiteProgress::without_closing_dots(std::vector<PartitionId> partitions,
                                                            std::uint64_t time_ms) const {
  std::erase_if(partitions, [&](PartitionId partition) {
    return std::ranges::all_of(closings_, [&](const auto& entry) {
      return entry.second.time_ms > time_ms || entry.second.dots.contains(partition);
    });
  });
  return partitions;
}

void SiteProgress::add_closing_dots(PartitionId partition, const causal::Seen& seen, std::uint64_t time_ms) {
  for (auto& [site, closing] : closings_)
    if (closing.time_ms <= time_ms) closing.dots.try_emplace(partition, seen.maxima());
}

void SiteProgress::on_ring(const ring::Ring& ring, NodeId self) {
  const ring::Sites& sites = ring.policy().sites;
  std::erase_if(confirmations_, [&](const auto& entry) {
    const auto& [partition, consumer, bucket] = entry.first;
    return sites.find_consumer(consumer) == nullptr || !ring.owns(self, partition);
  });
  std::erase_if(delivered_, [&](const auto& entry) {
    const auto& [source, partition] = entry.first;
    return sites.find_link(source) == nullptr || !ring.owns(self, partition);
  });
  std::erase_if(neighbours_, [&](const auto& entry) { return sites.find_link(entry.first) == nullptr; });
  std::erase_if(closings_, [&](const auto& entry) {
    const bool is_known = sites.find_link(entry.first) != nullptr || sites.find_consumer(entry.first) != nullptr;
    return !is_known || !is_closed(sites, entry.first);
  });
}

const SiteProgress::Confirmed* SiteProgress::find(const std::string& consumer, PartitionId partition,
                                                  const std::optional<Bytes>& bucket) const {
  const auto found = confirmations_.find(std::tie(partition, consumer, bucket));
  return found != confirmations_.end() ? &found->second : nullptr;
}

const SiteProgress::Confirmed* SiteProgress::find_lowest(const ring::Consumer& consumer, PartitionId partition,
                                                         const auto& rank) const {
  if (consumer.buckets.empty()) return find(consumer.name, partition);
  const Confirmed* lowest = nullptr;
  for (const Bytes& bucket : consumer.buckets) {
    const Confirmed* known = find(consumer.name, partition, bucket);
    if (known == nullptr) return nullptr;
    if (lowest == nullptr || rank(*known) < rank(*lowest)) lowest = known;
  }
  return lowest;
}

const wire::Confirmation* SiteProgress::confirmation(const std::string& consumer, PartitionId partition) const {
  const Confirmed* known = find(consumer, partition);
  return known != nullptr ? &known->last : nullptr;
}

const wire::Confirmation* SiteProgress::confirmation(const ring::Consumer& consumer, PartitionId partition) const {
  const Confirmed* known = find_lowest(consumer, partition, [](const Confirmed& one) { return one.last.delivered_ms; });
  return known != nullptr ? &known->last : nullptr;
}

std::uint64_t SiteProgress::delivered_ms(ClusterId source, PartitionId partition) const {
  const auto found = delivered_.find({source, partition});
  return found != delivered_.end() ? found->second.time_ms : 0;
}

std::vector<storage::Reap::Confirmed> SiteProgress::witnesses(const ring::Ring& ring, PartitionId partition) const {
  std::vector<storage::Reap::Confirmed> all;
  for (const ring::Consumer& consumer : ring.policy().sites.consumers) {
    if (consumer.suspended || consumer.paused) continue;
    const auto add = [&](const std::optional<Bytes>& bucket) {
      const Confirmed* known = find(consumer.name, partition, bucket);
      all.push_back({known != nullptr ? known->last.seen : causal::Seen(), bucket});
      if (known != nullptr && consumer.is_site() && ring.policy().sites.homes.has_home_at(ring.cluster()))
        all.push_back({known->copied});
    };
    if (consumer.buckets.empty()) add(std::nullopt);
    std::ranges::for_each(consumer.buckets, add);
  }
  return all;
}

std::optional<Instant> SiteProgress::heard_at(const ring::Consumer& consumer, PartitionId partition) const {
  const Confirmed* known = find_lowest(consumer, partition, [](const Confirmed& one) { return one.heard_at; });
  return known != nullptr ? std::optional(known->heard_at) : std::nullopt;
}

std::uint64_t SiteProgress::contact_ms(const std::string& consumer, PartitionId partition) const {
  const Confirmed* known = find(consumer, partition);
  return known != nullptr ? known->contact_ms : 0;
}

const SiteProgress::Closing* SiteProgress::closing(ClusterId site, PartitionId partition) const {
  const auto found = closings_.find(site);
  return found != closings_.end() && found->second.dots.contains(partition) ? &found->second : nullptr;
}

}  // namespace starling::port
