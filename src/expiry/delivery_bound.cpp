#include "expiry/delivery_bound.hpp"

#include <algorithm>

#include "base/planted.hpp"
#include "causal/site_actor.hpp"
#include "causal/visibility.hpp"
#include "coordinator/config.hpp"
#include "port/site_progress.hpp"

namespace starling::expiry {

namespace {

/// One value of a row that has been read.
struct Value {
  const ring::Key& key;
  const causal::Object& row;
  const causal::Sibling& sibling;
};

/// Returns whether the site may have received the value, or any value without one.
bool may_have(ClusterId site, PartitionId partition, const Value* value, const port::View& view) {
  const port::SiteProgress::Closing* closing = view.sites->closing(site, partition);
  if (value == nullptr || closing == nullptr) return true;
  const causal::Sibling& sibling = value->sibling;
  // The time of a value that the site has written itself is by another clock.
  const auto has_written = [&](const ring::Link& link) {
    return link.cluster != site && causal::is_of_site(sibling.dot.actor, link.cluster);
  };
  const bool is_from_others = causal::is_of_site(sibling.dot.actor, view.ring.cluster()) ||
                              std::ranges::any_of(view.ring.policy().sites.links, has_written);
  return !is_from_others || sibling.hlc >> 16 <= closing->time_ms || closing->dots.at(partition).covers(sibling.dot);
}

bool is_extended(const wire::Extensions& extensions, const Value& value, WallTime now) {
  if (!extensions.touches.empty() && value.row.context.covers(extensions.touches)) return false;
  const causal::Sibling& one = value.sibling;
  return causal::has_expired(value.row, one, now.unix_ms) &&
         (std::ranges::binary_search(extensions.values, wire::value_hash(value.key.bytes, one.dot)) ||
          one.hlc >> 16 <= extensions.written_ms || extensions.dots.covers(one.dot) ||
          (extensions.own_values && causal::is_of_site(one.dot.actor, extensions.site)));
}

/// Returns up to when the consumer has accounted for the touches that no link brings.
std::uint64_t reported_ms(const port::View& view, const ring::Consumer& consumer, PartitionId partition,
                          const Value* value) {
  const ring::Sites& sites = view.ring.policy().sites;
  const bool is_source = sites.find_link(consumer.cluster) != nullptr;
  const wire::Confirmation* confirmed = view.sites->confirmation(consumer.name, partition);
  if (confirmed == nullptr) return is_source && consumer.suspended ? UINT64_MAX : 0;
  if (!is_source && confirmed->extensions.empty() && sites.homes.others.site == consumer.cluster) return 0;
  std::uint64_t reported = is_source ? UINT64_MAX : view.sites->contact_ms(consumer.name, partition);
  for (const wire::Extensions& some : confirmed->extensions) {
    if (some.site == view.ring.cluster() || sites.find_link(some.site) != nullptr) continue;
    if (value != nullptr && is_extended(some, *value, view.time.earliest) && !planted(Bug::extension_ignored)) return 0;
    reported = std::min(reported, some.known_ms);
  }
  return reported;
}

/// Returns whether this site's writes reach the other one, which then accounts for its touches.
bool is_downstream(ClusterId site, const port::View& view, PartitionId partition) {
  return std::ranges::any_of(view.ring.policy().sites.consumers, [&](const ring::Consumer& consumer) {
    const wire::Confirmation* confirmed = view.sites->confirmation(consumer.name, partition);
    return consumer.cluster == site ||
           (confirmed != nullptr && std::ranges::count(confirmed->extensions, site, &wire::Extensions::site) > 0);
  });
}

/// Returns up to when the touches of a value have arrived from the sites that are only upstream, and have no link here.
std::uint64_t relayed_ms(const Value& value, const port::View& view, PartitionId partition) {
  const ring::Sites& sites = view.ring.policy().sites;
  if (sites.links.empty()) return UINT64_MAX;
  auto upstream = view.sites->deliveries(view.ring, partition);
  std::erase_if(upstream, [&](const auto& one) { return is_downstream(one.site, view, partition); });
  const auto has_written = [&](const auto& one) { return causal::is_of_site(value.sibling.dot.actor, one.site); };
  std::uint64_t relayed = UINT64_MAX;
  if (std::ranges::none_of(upstream, has_written)) return relayed;
  for (const wire::Delivery& one : upstream)
    if (sites.find_link(one.site) == nullptr) relayed = std::min(relayed, one.time_ms);
  return relayed;
}

std::uint64_t bound_for(const port::View& view, PartitionId partition, const Value* value) {
  const ring::Sites& sites = view.ring.policy().sites;
  if (view.sites == nullptr || planted(Bug::expired_before_delivered)) return UINT64_MAX;
  std::uint64_t delivered = value != nullptr ? relayed_ms(*value, view, partition) : UINT64_MAX;
  for (const ring::Link& link : sites.links)
    if (may_have(link.cluster, partition, value, view) && !(link.suspended && planted(Bug::expired_while_suspended)))
      delivered = std::min(delivered, view.sites->delivered_ms(link.cluster, partition));
  for (const ring::Consumer& consumer : sites.consumers)
    if (consumer.is_site() && may_have(consumer.cluster, partition, value, view))
      delivered = std::min(delivered, reported_ms(view, consumer, partition, value));
  return delivered == UINT64_MAX ? delivered : delivered - std::min(delivered, coordinator::expiry_grace_ms);
}

}  // namespace

std::uint64_t delivery_bound(const port::View& view, PartitionId partition) {
  return bound_for(view, partition, nullptr);
}

std::uint64_t delivery_bound(const port::View& view, const ring::Key& key, const causal::Object* row,
                             const causal::Sibling* sibling) {
  if (!ring::holds_plain_values(key.kind)) return UINT64_MAX;
  const PartitionId partition = view.ring.partition_of(key.token);
  if (row == nullptr) return bound_for(view, partition, nullptr);
  const Value value{key, *row, *sibling};
  return bound_for(view, partition, &value);
}

bool awaits_consumer(const port::View& view, const ring::Consumer& consumer, const ring::Key& key,
                     const causal::Object& row, const causal::Sibling& sibling) {
  const PartitionId partition = view.ring.partition_of(key.token);
  const Value value{key, row, sibling};
  return causal::has_expired(row, sibling, view.time.ago(coordinator::expiry_grace_ms)) &&
         may_have(consumer.cluster, partition, &value, view) &&
         reported_ms(view, consumer, partition, &value) < causal::deadline_of(row, sibling);
}

bool remove_due(const port::View& view, const ring::Key& key, causal::Object& row) {
  const auto due = [&](const causal::Sibling& value) {
    return std::min(view.time.ago(coordinator::expiry_grace_ms), delivery_bound(view, key, &row, &value));
  };
  return causal::remove_expired(row, due, coordinator::defaults_for(key, view).replace);
}

}  // namespace starling::expiry
