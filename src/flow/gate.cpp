#include "flow/gate.hpp"

#include <algorithm>

#include "base/planted.hpp"

namespace starling::flow {
namespace {

/// Of each lane. Clients' requests are also charged to the gateway's budget.
constexpr std::uint64_t lane_work_max = 64 * 1024 * 1024;
constexpr std::size_t lane_waiters_max = 65'536;
constexpr Duration request_delay_max = 150ms;
constexpr Duration retry_after_min = 20ms;
constexpr Duration retry_after_max = 1s;

/// Counts the waiters of a lane in their order, and tells which are beyond its bounds.
class LaneBounds {
 public:
  bool admits(const Waiter& waiter) {
    if (waiters_ == lane_waiters_max || work_ >= lane_work_max) return false;
    ++waiters_;
    work_ += waiter.work;
    return true;
  }

 private:
  std::size_t waiters_{};
  std::uint64_t work_{};
};

bool is_unlimited(Resource resource) {
  return resource == Resource::disk ? planted(Bug::disk_not_limited) : planted(Bug::link_not_limited);
}

}  // namespace

bool Gate::has_space(std::uint64_t load, Instant now) const {
  // The size of the new work does not count, so work that exceeds the whole window still gets its turn.
  return (load < window.size() && !window.is_stalled(now)) || is_unlimited(resource_);
}

bool Gate::take_share(std::uint64_t work, Instant now) {
  if (window.is_stalled(now)) return false;
  const bool others_wait =
      has_demand || !replication_.empty() || !requests_.empty() || (shared_with_ != nullptr && !shared_with_->empty());
  if (window.in_flight() < window.background_size() && !others_wait) return true;
  // Background work never starves: it has an eighth of the window, which is renewed once that work is done.
  if (window.done() >= share_ends_) share_used_ = 0;
  if (share_used_ >= window.size() / 8) return false;
  share_used_ += work;
  share_ends_ = window.sent() + work;
  return true;
}

void Gate::hold_replication(Waiter waiter, Instant deadline) {
  is_requests_turn_ = false;
  replication_.emplace_back(deadline, std::move(waiter));
}

void Gate::hold_request(Waiter waiter) {
  // A large write passes two disks, each time with one like it from each of three replicas.
  // The rate alone would overestimate that by far if it was measured on small writes.
  const Duration per_write = std::min(window.time_for(waiter.work), window.longest_pause());
  const bool is_large = waiter.work > window.size();
  const Duration timeout = waiter.deadline - waiter.arrived;
  const Duration service = std::max(timeout / 2, (resource_ == Resource::link ? 1 : 6) * per_write);
  const Instant latest = planted(Bug::late_request_kept) ? waiter.deadline : waiter.deadline - service;
  const Instant order = waiter.arrived + (is_large ? timeout / 4 : Duration());
  requests_.emplace_hint(requests_.end(), order, Request{std::move(waiter), latest});
}

void Gate::hold_background(Waiter waiter) { background_.push_back(std::move(waiter)); }

std::optional<Waiter> Gate::take_next(Instant now) {
  std::optional<Waiter> next;
  // The other nodes do not wait for the slowest replica, so their writes alone could keep its disk busy.
  is_requests_turn_ = delay(now) >= request_delay_max && requests_.begin()->second.waiter.work <= window.size() / 2 &&
                      has_space(window.load(), now);
  if (!is_requests_turn_ && !replication_.empty() && has_space(window.in_flight(), now)) {
    next = std::move(replication_.front().second);
    replication_.pop_front();
  } else if (!requests_.empty() && admits_request(now)) {
    next = std::move(requests_.extract(requests_.begin()).mapped().waiter);
  } else if (!background_.empty() && take_share(background_.front().work, now)) {
    next = std::move(background_.front());
    background_.pop_front();
  }
  return next;
}

std::vector<Waiter> Gate::take_late(Instant now) {
  std::vector<Waiter> late;
  const auto take_if = [&](bool is_late, Waiter& waiter, LaneBounds& bounds) {
    if (!is_late && bounds.admits(waiter)) return false;
    late.push_back(std::move(waiter));
    return true;
  };
  LaneBounds replication, requests, background;
  std::erase_if(replication_, [&](auto& one) { return take_if(now >= one.first, one.second, replication); });
  std::erase_if(background_, [&](Waiter& one) { return take_if(false, one, background); });
  for (auto next = requests_.begin(); next != requests_.end();) {
    Request& request = next->second;
    next = take_if(now >= request.latest, request.waiter, requests) ? requests_.erase(next) : std::next(next);
  }
  return late;
}

std::vector<Waiter> Gate::take_requests() {
  std::vector<Waiter> all;
  for (auto& [order, request] : std::exchange(requests_, {})) all.push_back(std::move(request.waiter));
  return all;
}

void Gate::drop_from(NodeId sender) {
  std::erase_if(replication_, [&](const auto& one) { return one.second.sender == sender; });
  std::erase_if(background_, [&](const Waiter& one) { return one.sender == sender; });
}

/// Half of the backlog, so that the resource is still busy when the clients return.
Duration Gate::retry_after(Instant now) const {
  const Duration backlog = std::max(delay(now), window.time_for(window.in_flight()));
  return std::clamp(backlog / 2, retry_after_min, retry_after_max);
}

}  // namespace starling::flow
