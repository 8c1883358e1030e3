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

std::size_t count_among(const Nodes& nodes, const Nodes& impaired) {
  return static_cast<std::size_t>(std::ranges::count_if(nodes, [&](auto node) { return impaired.contains(node); }));
}

/// Returns how many of the impaired nodes are replicas of the key. Without a placement, all may be.
std::size_t impaired_replicas(const Request& request, const Nodes& impaired) {
  return request.replicas ? count_among(*request.replicas, impaired) : impaired.size();
}

bool has_quorum(const Request& request, const Nodes& impaired, std::size_t replicas) {
  const std::size_t missing = impaired_replicas(request, impaired);
  // Only `replicas` of the fallback nodes are candidates, and the impaired ones may all be among them.
  const std::size_t candidates = std::min(request.fallbacks.size(), replicas);
  const std::size_t stand_ins = candidates - std::min(candidates, count_among(request.fallbacks, impaired));
  return missing < replicas && replicas - missing + stand_ins >= request.quorum;
}

/// Returns why a request need not succeed, or nothing if it is possible.
std::optional<sim::Exemption> exemption_of(const Recording& run, const Request& request) {
  const sim::Attempt& attempt = request.attempt;
  Nodes impaired;
  Nodes undetected;
  for (const Impairment& fault : run.impairments) {
    if (fault.began > attempt.ended || fault.ended < attempt.began) continue;
    impaired.insert(fault.nodes.begin(), fault.nodes.end());
    if (std::max(attempt.began, fault.began) < fault.detected)
      undetected.insert(fault.nodes.begin(), fault.nodes.end());
  }
  if (impaired.contains(attempt.host)) return sim::Exemption::node_impaired;
  if (!has_quorum(request, impaired, run.ending.replicas)) return sim::Exemption::no_quorum;
  // A library must retry such a request elsewhere.
  if (request.forwarded && attempt.outcome != sim::Outcome::done && attempt.host != sim::any_host &&
      impaired_replicas(request, undetected) > 0)
    return sim::Exemption::undetected_failure;
  return std::nullopt;
}

/// Returns whether `status` was healthy around a failure, or nothing if it was not polled before and after its start.
std::optional<bool> was_healthy(const Recording& run, const sim::Attempt& failure) {
  const auto first = run.healthy.upper_bound(failure.began);
  const auto last = run.healthy.upper_bound(failure.ended + run.limits.grace);
  if (first == run.healthy.begin() || first == last) return std::nullopt;
  return std::all_of(std::prev(first), last, [](const auto& poll) { return poll.second; });
}

}  // namespace

Service measure_service(const Recording& run) {
  Service service;
  for (const char* rule : {"availability", "status"}) service.coverage.judge(rule, 0);
  LongestStretch gap;
  LongestStretch unreported;
  Instant last_served;
  for (const Request& request : run.requests) {
    const sim::Attempt& attempt = request.attempt;
    const bool served = attempt.outcome == sim::Outcome::done;
    if (const auto exemption = exemption_of(run, request)) {
      service.coverage.excuse("availability", *exemption);
    } else {
      service.coverage.judge("availability");
      ++service.possible;
      if (!served) service.unserved.push_back(&request);
      gap.extend(std::max(attempt.began, last_served), attempt.ended);
    }
    if (served) {
      last_served = attempt.ended;
      gap.close();
    } else if (const auto healthy = was_healthy(run, attempt)) {
      service.coverage.judge("status");
      if (!*healthy) continue;
      service.unreported.push_back(&request);
      unreported.extend(attempt.began, attempt.ended);
    }
  }
  service.longest_gap = gap.longest();
  service.longest_unreported = unreported.longest();
  return service;
}

}  // namespace starling::kvcheck
