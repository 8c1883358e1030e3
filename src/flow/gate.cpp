#include "flow/gate.hpp"

#include <algorithm>

#include "base/planted.hpp"

namespace starling::flow {
namespace {

/// Of each lane. Clients' requests are also charged to the gateway's budget.
constexpr std::uint64_t lane_work_max = 64 * 1024 * 1024;
constexpr std::size_t lane_waiters_max = 65'536;
constexpr Duration pace_period = 4s;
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
  std::uint64_t work() const { return work_; }

 private:
  std::size_t waiters_{};
  std::uint64_t work_{};
};

bool is_unlimited(Resource resource) {
  if (resource == Resource::cpu) return planted(Bug::loop_not_limited);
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
      !replication_.empty() || !requests_.empty() || (shared_with_ != nullptr && !shared_with_->empty());
  if (window.in_flight() < window.background_size() && !others_wait) return true;
  // Background work never starves: it has an eighth of the window, which is renewed once that work is done.
  if (window.done() >= share_ends_) share_used_ = 0;
  if (share_used_ >= window.size() / 8) return false;
  share_used_ += work;
  share_ends_ = window.sent() + work;
  return true;
}

void Gate::hold_replication(Waiter waiter, Instant deadline) { replication_.emplace_back(deadline, std::move(waiter)); }

void Gate::hold_request(Waiter waiter, Instant arrived, Instant deadline, Instant now) {
  if (requests_.empty()) {
    backlog_began_ = served_since_ = now;
    served_ = 0;
  }
  // A write that is larger than the window passes two disks, each time with one like it from each of three replicas.
  // The rate alone would overestimate that by far if it was measured on small writes.
  const Duration per_write = std::min(window.time_for(waiter.work), window.longest_pause());
  const Duration service = std::max((deadline - arrived) / 2, waiter.work > window.size() ? 6 * per_write : Duration());
  const Instant latest = planted(Bug::late_request_kept) ? deadline : deadline - service;
  requests_.emplace_hint(requests_.end(), latest, Request{std::move(waiter), latest - arrived});
}

void Gate::hold_background(Waiter waiter) { background_.push_back(std::move(waiter)); }

std::optional<Waiter> Gate::take_next(Instant now) {
  std::optional<Waiter> next;
  if (!replication_.empty() && has_space(window.in_flight(), now)) {
    next = std::move(replication_.front().second);
    replication_.pop_front();
  } else if (!requests_.empty() && admits_request(now)) {
    next = std::move(requests_.extract(requests_.begin()).mapped().waiter);
    served_ += next->work;
  } else if (!background_.empty() && take_share(background_.front().work, now)) {
    next = std::move(background_.front());
    background_.pop_front();
  }
  return next;
}

Duration Gate::predict(std::uint64_t ahead, Instant now) const {
  constexpr double periods_max = 1000;
  const double periods = static_cast<double>(ahead) / static_cast<double>(served_ + 1);
  return std::chrono::duration_cast<Duration>((now - served_since_) * std::min(periods, periods_max));
}

std::vector<Waiter> Gate::take_late(Instant now) {
  if (now - served_since_ > pace_period) {
    served_ /= 2;
    served_since_ = now - (now - served_since_) / 2;
  }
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
    auto& [latest, request] = *next;
    // As in CoDel, a burst or a short stall is no overload. The pace counts once the backlog has lasted.
    const bool is_lasting = now - backlog_began_ >= request.allowed / 2 && !planted(Bug::late_request_kept);
    const Instant begins = is_lasting ? now + predict(requests.work(), now) : now;
    // A backlog that stands only adds latency, so it is cut short. The work then has nearly all of its time.
    const bool is_standing = is_lasting && now - backlog_began_ >= request.allowed;
    const bool is_late = begins >= latest - (is_standing ? request.allowed * 3 / 4 : Duration());
    if (take_if(is_late, request.waiter, requests))
      next = requests_.erase(next);
    else
      ++next;
  }
  return late;
}

std::vector<Waiter> Gate::take_requests() {
  std::vector<Waiter> all;
  for (auto& [latest, request] : std::exchange(requests_, {})) all.push_back(std::move(request.waiter));
  return all;
}

void Gate::drop_from(NodeId sender) {
  std::erase_if(replication_, [&](const auto& one) { return one.second.sender == sender; });
  std::erase_if(background_, [&](const Waiter& one) { return one.sender == sender; });
}

/// Half of the backlog, so that the resource is still busy when the clients return.
Duration Gate::retry_after(Instant now) const {
  std::uint64_t ahead = 0;
  for (const auto& [latest, request] : requests_) ahead += request.waiter.work;
  const Duration backlog = std::max(predict(ahead, now), window.time_for(window.in_flight()));
  return std::clamp(backlog / 2, retry_after_min, retry_after_max);
}

}  // namespace starling::flow
