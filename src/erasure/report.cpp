// What the status says about erasure.
#include <fmt/format.h>

#include <algorithm>

#include "base/words.hpp"
#include "erasure/service.hpp"
#include "membership/node_names.hpp"

namespace starling::erasure {

port::Erasure Service::status(const port::View& view) const {
  const std::uint64_t erased_ms = cluster_files_ms(view);
  const std::uint64_t ordered_ms = schedule_.ordered_ms;
  port::Erasure status{.within_ms = within_ms()};
  if (erased_ms != 0) status.erased_ms = erased_ms;
  if (ordered_ms != 0) status.ordered_ms = ordered_ms;
  if (const std::uint64_t since_ms = erased_ms != 0 ? erased_ms : schedule_.began_ms; since_ms != 0)
    status.overdue_ms = view.time.ago(since_ms + within_ms());
  if (!view.ring.policy().allows(ring::Feature::erasure)) {
    status.delays.push_back({parts_.roster.self, "upgrade", "erasure waits for 'kvcli cluster upgrade finish'"});
    return status;
  }

  for (const ring::Member& member : view.ring.members()) {
    const auto found = reports_.find(member.id);
    wire::ErasureReport report = member.id == parts_.roster.self ? own_ : wire::ErasureReport();
    if (found != reports_.end()) report = found->second;
    const bool is_down = !view.peers.reachable(member.id);
    if (is_down) {
      report.waits_for = "down";
      report.reason = "is down; start it, or remove it from the cluster and wipe its disk";
    }
    const bool works = ordered_ms > std::max({erased_ms, report.files_ms, report.tried_ms});
    status.in_progress |= works && !is_down;
    if (report.waits_for.empty()) continue;
    const std::string name = full_name_of(parts_.roster.membership, member.id);
    status.delays.push_back({member.id, report.waits_for, fmt::format("{} {}", name, report.reason)});
  }
  std::ranges::stable_sort(status.delays, {}, [](const auto& delay) { return delay.waits_for == "member"; });
  return status;
}

std::optional<std::string> overdue_warning(const port::Erasure& erasure) {
  if (erasure.overdue_ms == 0) return std::nullopt;
  return fmt::format("deleted data may have been on the disks for {} longer than erasure.within allows{}",
                     in_words(1ms * erasure.overdue_ms),
                     erasure.delays.empty() ? "" : ": " + erasure.delays.front().text);
}

}  // namespace starling::erasure
