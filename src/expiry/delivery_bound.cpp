#include "expiry/delivery_bound.hpp"

#include <algorithm>

#include "base/planted.hpp"
#include "causal/site_actor.hpp"
#include "causal/visibility.hpp"
#include "coordinator/config.hpp"
#include "port/site_progress.hpp"

namespace starling::expiry {

namespace {

/// Returns whether the site may have received a value of the row.
bool may_have(ClusterId site, const causal::Object* row, const port::View& view) {
  const std::uint64_t closed_ms = view.sites->closed_ms(site);
  if (row == nullptr || closed_ms == UINT64_MAX) return true;
  return std::ranges::any_of(row->siblings, [&](const causal::Sibling& sibling) {
    // The time of a value that the site has written itself is by another clock.
    const auto has_written = [&](const ring::Link& link) {
      return link.cluster != site && causal::is_of_site(sibling.dot.actor, link.cluster);
    };
    const bool is_from_others = causal::is_of_site(sibling.dot.actor, view.ring.cluster()) ||
                                std::ranges::any_of(view.ring.policy().sites.links, has_written);
    return causal::is_value(sibling) && (!is_from_others || sibling.hlc >> 16 <= closed_ms);
  });
}

std::uint64_t bound_for(const port::View& view, PartitionId partition, const causal::Object* row) {
  const ring::Sites& sites = view.ring.policy().sites;
  if (view.sites == nullptr || planted(Bug::expired_before_delivered)) return UINT64_MAX;
  std::uint64_t delivered = UINT64_MAX;
  for (const ring::Link& link : sites.links)
    if (may_have(link.cluster, row, view) && !(link.suspended && planted(Bug::expired_while_suspended)))
      delivered = std::min(delivered, view.sites->delivered_ms(link.cluster, partition));
  for (const ring::Consumer& consumer : sites.consumers) {
    if (!consumer.is_site() || sites.find_link(consumer.cluster) != nullptr || !may_have(consumer.cluster, row, view))
      continue;
    const bool has_taken_over = sites.homes.others.site == consumer.cluster;
    delivered = std::min(delivered, has_taken_over ? 0 : view.sites->contact_ms(consumer.name, partition));
  }
  return delivered == UINT64_MAX ? delivered : delivered - std::min(delivered, coordinator::expiry_grace_ms);
}

}  // namespace

std::uint64_t delivery_bound(const port::View& view, PartitionId partition) {
  return bound_for(view, partition, nullptr);
}

std::uint64_t delivery_bound(const port::View& view, const ring::Key& key, const causal::Object* row) {
  return ring::holds_plain_values(key.kind) ? bound_for(view, view.ring.partition_of(key.token), row) : UINT64_MAX;
}

}  // namespace starling::expiry
