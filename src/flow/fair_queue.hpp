#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "flow/demand.hpp"

namespace starling::flow {

/// Orders the waiting requests of several tenants. The tenant with the least cost in progress goes first, so all that
/// ask for more than their share get the same, and the others get all they ask for.
///
/// Within a tenant, the earliest deadline goes first. The later steps of an operation go before that, so that new
/// operations are refused before work is thrown away.
class FairQueue {
 public:
  struct Request {
    port::ClientAsked asked;
    Demand demand;
    Instant arrived;
  };

  using Ranked = std::multimap<Instant, Request>;

  class Tenant {
   public:
    std::uint64_t load() const { return load_; }

    std::optional<std::uint64_t> reply_cost;  ///< follows its recent replies

   private:
    friend class FairQueue;

    std::uint64_t load_{};
    std::uint64_t turn_{};
    Ranked waiting_;
  };

  /// The reference is valid while the tenant has a load or a waiting request, and otherwise until the next call.
  Tenant& tenant(std::uint64_t id);
  /// Sets the cost of the tenant's requests in progress.
  void set_load(Tenant& tenant, std::uint64_t load) {
    if (tenant.waiting_.empty())
      tenant.load_ = load;
    else
      reorder(tenant, load);
  }

  /// Returns false if the queue is full, and the tenant has at least its share of it.
  bool has_space_for(const Tenant& tenant, std::size_t requests_max) const;
  void push(Tenant& tenant, Request&& request);
  /// These two require that the queue is not empty.
  Tenant& next_tenant() const { return *order_.begin()->second; }
  Request pop();
  /// Removes and returns the requests that have less time left than `time_needed` returns for their Demand.
  std::vector<Request> take_late(Instant now, const auto& time_needed);

  bool empty() const { return size_ == 0; }
  /// Returns the number of requests, with the steps that they have announced.
  std::size_t steps() const { return steps_; }

 private:
  void reorder(Tenant& tenant, std::uint64_t load);
  Request take(Tenant& tenant, Ranked::iterator place);

  std::map<std::uint64_t, Tenant> tenants_;
  std::size_t tenants_max_ = 4096;                                    ///< idle ones are then forgotten
  std::map<std::pair<std::uint64_t, std::uint64_t>, Tenant*> order_;  ///< those that wait, by load and turn
  std::uint64_t last_turn_{};
  std::size_t size_{};
  std::size_t steps_{};
};

std::vector<FairQueue::Request> FairQueue::take_late(Instant now, const auto& time_needed) {
  std::vector<Request> late;
  std::erase_if(order_, [&](const auto& entry) {
    auto& waiting = entry.second->waiting_;
    for (auto next = waiting.begin(); next != waiting.end();) {
      const auto& [rank, request] = *next;
      const Instant end = now + time_needed(request.demand);
      if (rank > end) break;
      if (request.arrived + request.demand.timeout <= end)
        late.push_back(take(*entry.second, next++));
      else
        ++next;
    }
    return waiting.empty();
  });
  return late;
}

}  // namespace starling::flow
