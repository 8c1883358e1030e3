#include "flow/fair_queue.hpp"

#include <algorithm>

#include "base/planted.hpp"

namespace starling::flow {

FairQueue::Tenant& FairQueue::tenant(std::uint64_t id) {
  if (planted(Bug::tenants_share_queue)) id = 0;
  if (const auto known = tenants_.find(id); known != tenants_.end()) return known->second;
  if (tenants_.size() >= tenants_max_) {
    std::erase_if(tenants_, [](const auto& one) { return one.second.load_ == 0 && one.second.waiting_.empty(); });
    tenants_max_ = std::max(tenants_max_, 2 * tenants_.size());
  }
  return tenants_[id];
}

void FairQueue::reorder(Tenant& tenant, std::uint64_t load) {
  auto entry = order_.extract({tenant.load_, tenant.turn_});
  entry.key() = {tenant.load_ = load, tenant.turn_ = ++last_turn_};
  order_.insert(std::move(entry));
}

bool FairQueue::has_space_for(const Tenant& tenant, std::size_t requests_max) const {
  return size_ < requests_max || tenant.waiting_.size() * order_.size() < requests_max;
}

void FairQueue::push(Tenant& tenant, Request&& request) {
  if (tenant.waiting_.empty()) order_.emplace(std::pair(tenant.load_, tenant.turn_ = ++last_turn_), &tenant);
  // A download has read its manifest when it asks for its first chunk.
  const int steps =
      planted(Bug::later_step_waits) ? 0 : static_cast<int>(std::min(request.asked.priority.steps_done, 3U));
  const Instant rank = request.arrived + (1 - steps) * request.demand.timeout;
  ++size_;
  steps_ += request.demand.steps;
  tenant.waiting_.emplace_hint(tenant.waiting_.end(), rank, std::move(request));
}

FairQueue::Request FairQueue::pop() {
  Tenant& tenant = next_tenant();
  Request request = take(tenant, tenant.waiting_.begin());
  if (tenant.waiting_.empty()) order_.erase(order_.begin());
  return request;
}

FairQueue::Request FairQueue::take(Tenant& tenant, Ranked::iterator place) {
  --size_;
  steps_ -= place->second.demand.steps;
  return std::move(tenant.waiting_.extract(place).mapped());
}

}  // namespace starling::flow
