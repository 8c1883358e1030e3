#include "kvcheck/service.hpp"

#include <algorithm>

namespace starling::kvcheck {

namespace {

/// Finds the longest stretch covered by intervals that arrive in the order of their ends.
class LongestStretch {
 public:
  void extend(Instant began, Instant ended) {
    began_ = open_ && began <= ended_ + pause_max ? std::min(began_, began) : began;
    ended_ = ended;
    open_ = true;
    if (ended - began_ > longest_.length) longest_ = {began_, ended - began_};
  }
  void close() { open_ = false; }
  Stretch longest() const { return longest_; }

 private:
  /// Clients may back off this long without ending a stretch.
  static constexpr Duration pause_max = 2s;

  Instant began_;
  Instant ended_;
  bool open_{};
  Stretch longest_;
};

/// Assumes the worst placement: every impaired node is a replica of the key.
bool is_possible(const Recording& run, const Request& request) {
  std::set<sim::HostIndex> impaired;
  for (const Impairment& fault : run.impairments)
    if (fault.began <= request.attempt.ended && fault.ended >= request.attempt.began - run.limits.grace)
      impaired.insert(fault.nodes.begin(), fault.nodes.end());
  return !impaired.contains(request.attempt.host) && impaired.size() + request.quorum <= run.ending.replicas;
}

bool is_unreported(const Recording& run, const sim::Attempt& failure) {
  const auto first = run.healthy.upper_bound(failure.began);
  const auto last = run.healthy.upper_bound(failure.ended + run.limits.grace);
  return first != run.healthy.begin() && first != last &&
         std::all_of(std::prev(first), last, [](const auto& poll) { return poll.second; });
}

}  // namespace

Service measure_service(const Recording& run) {
  Service service;
  LongestStretch gap;
  LongestStretch unreported;
  Instant last_served;
  for (const Request& request : run.requests) {
    const sim::Attempt& attempt = request.attempt;
    const bool served = attempt.outcome == sim::Outcome::done;
    if (is_possible(run, request)) {
      ++service.possible;
      if (!served) service.unserved.push_back(&request);
      gap.extend(std::max(attempt.began, last_served), attempt.ended);
    }
    if (served) {
      last_served = attempt.ended;
      gap.close();
    } else if (is_unreported(run, attempt)) {
      service.unreported.push_back(&request);
      unreported.extend(attempt.began, attempt.ended);
    }
  }
  service.longest_gap = gap.longest();
  service.longest_unreported = unreported.longest();
  return service;
}

}  // namespace starling::kvcheck
