#include "health/judge/quorum_watch.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <span>
#include <utility>

#include "membership/node_names.hpp"

namespace starling::health {

void QuorumWatch::poll(const ring::Ring& ring, const Impairments& impairments, const NameOf& name_of,
                       port::Outbox& out) {
  const Shortfall lost = impairments.down.empty() && told_ == 0 ? Shortfall() : count_quorums(ring, impairments).lost;
  polls_without_most_ = 2 * lost.partitions > ring.partitions() ? polls_without_most_ + 1 : 0;
  const bool lasts = std::exchange(was_lost_, lost.partitions > 0) && lost.partitions > 0;
  if (lasts && lost.partitions > told_) {
    told_ = lost.partitions;
    std::vector<std::string> missing;
    std::ranges::transform(lost.missing, std::back_inserter(missing), name_of);
    return out.notice(
        port::NoticeKind::quorum_lost, port::Severity::warning, {},
        fmt::format("reads and writes with a majority fail for {} of {} partitions: too few of their replicas are "
                    "reachable and complete. Missing: {}. Start these nodes again, repair the network, or let them "
                    "recover",
                    lost.partitions, ring.partitions(), membership::listed(std::move(missing))));
  }
  if (lost.partitions > 0 || told_ == 0) return;
  told_ = 0;
  out.notice(port::NoticeKind::quorum_restored, port::Severity::info, {},
             "a majority of the replicas of every partition can be reached again: reads and writes succeed");
}

}  // namespace starling::health
