#include "health/report/load_status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <numeric>

#include "base/words.hpp"
#include "membership/node_names.hpp"

namespace starling::health {
namespace {

constexpr std::uint64_t stall_shown_after_ms = 30'000;
constexpr std::uint64_t lag_shown_after_ms = 10'000;

std::string time_in_words(std::uint64_t ms) { return in_words(std::chrono::seconds(ms / 1000)); }

/// Returns the latency within which this share of the requests was answered, assuming an even spread in each bucket.
Duration latency_quantile(const wire::RequestLoad& load, double share) {
  const auto& bounds = wire::RequestLoad::latency_bounds;
  double left = share * static_cast<double>(std::reduce(load.latencies.begin(), load.latencies.end()));
  double seconds = 0;
  for (std::size_t bucket = 0; bucket < bounds.size() && left > 0; ++bucket) {
    const auto count = static_cast<double>(load.latencies.at(bucket));
    seconds += (bounds[bucket] - seconds) * (count > left ? left / count : 1);
    left -= count;
  }
  return std::chrono::round<Duration>(std::chrono::duration<double>(seconds));
}

std::optional<port::ClusterLoad> cluster_load(const std::vector<port::MemberInfo>& members) {
  port::ClusterLoad sum;
  sum.latencies.resize(wire::RequestLoad::latency_bounds.size() + 1);
  bool is_known = false;
  for (const port::MemberInfo& member : members) {
    if (!member.usage || !member.usage->load) continue;
    const wire::RequestLoad& load = *member.usage->load;
    is_known = true;
    sum.requests += load.requests;
    sum.failed += load.failed;
    sum.shed += load.shed;
    for (std::size_t bucket = 0; bucket < std::min(sum.latencies.size(), load.latencies.size()); ++bucket)
      sum.latencies[bucket] += load.latencies[bucket];
  }
  if (!is_known) return std::nullopt;
  sum.p50 = latency_quantile(sum, 0.5);
  sum.p99 = latency_quantile(sum, 0.99);
  return sum;
}

}  // namespace

void add_load(const ring::Ring* ring, port::StatusReply& status) {
  status.load = cluster_load(status.members);
  std::map<NodeId, wire::Backlog> lags;
  const auto name_of = [](const port::MemberInfo& member) {
    return member.self ? "this node" : membership::title(member.update);
  };
  for (const port::MemberInfo& member : status.members) {
    if (!member.usage) continue;
    const wire::Usage& usage = *member.usage;
    if (!usage.overload.empty())
      status.problems.push_back(
          {fmt::format("{} refuses some requests as overloaded: {} is the limit", name_of(member), usage.overload),
           "lower the load, add nodes, or give that resource more capacity"});
    if (usage.transfer_stalled_ms >= stall_shown_after_ms)
      status.problems.push_back({fmt::format("the transfer to {} has made no progress for {}", name_of(member),
                                             time_in_words(usage.transfer_stalled_ms)),
                                 "check that node's log, its disk and its links to the other members"});
    for (const wire::Backlog& backlog : usage.backlogs) {
      const ring::Member* target = ring ? ring->find(backlog.member) : nullptr;
      if (target == nullptr || target->standing == ring::Standing::leaving) continue;  // the new owners get its hints
      wire::Backlog& lag = lags[backlog.member];
      lag.hints += backlog.hints;
      lag.age_ms = std::max(lag.age_ms, backlog.age_ms);
    }
  }
  for (port::MemberInfo& member : status.members) {
    const wire::Backlog& lag = lags[member.update.node];
    if (lag.hints == 0) continue;
    member.lag = lag;
    if (lag.age_ms >= lag_shown_after_ms)
      status.warnings.push_back(fmt::format("{} has lagged for {}: the hints that wait for it number {}",
                                            name_of(member), time_in_words(lag.age_ms), lag.hints));
  }
}

}  // namespace starling::health
