#include "expiry/delivery_bound.hpp"

#include <algorithm>

#include "base/planted.hpp"
#include "coordinator/config.hpp"
#include "port/site_progress.hpp"

namespace starling::expiry {

std::uint64_t delivery_bound(const port::View& view, PartitionId partition) {
  if (view.sites == nullptr || planted(Bug::expired_before_delivered)) return UINT64_MAX;
  const std::uint64_t delivered = view.sites->delivered_by_all_ms(view.ring, partition);
  return delivered == UINT64_MAX ? delivered : delivered - std::min(delivered, coordinator::expiry_grace_ms);
}

std::uint64_t delivery_bound(const port::View& view, const ring::Key& key) {
  return ring::holds_plain_values(key.kind) ? delivery_bound(view, view.ring.partition_of(key.token)) : UINT64_MAX;
}

}  // namespace starling::expiry
