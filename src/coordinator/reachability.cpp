#include "coordinator/reachability.hpp"

#include <fmt/format.h>

namespace starling::coordinator {

std::uint32_t reachable_places(const ReplicaSet& replicas, const Step& step) {
  std::uint32_t places = 0;
  for (std::uint32_t place = 0; place < replicas.size(); ++place)
    if (step.reachable(replicas[place])) places |= Quorum::bit(place);
  return places;
}

Result<void> enough_reachable(const ReplicaSet& replicas, const Quorum& quorum, const Step& step) {
  const auto reachable = reachable_places(replicas, step);
  const auto list = quorum.in_want(reachable);
  if (!list) return {};
  const auto found = Quorum::count(list->voters & reachable);
  return fail(ErrorCode::unavailable, fmt::format("{} of {} replicas must answer, and {} {} reachable", list->needed,
                                                  Quorum::count(list->voters), found, found == 1 ? "is" : "are"));
}

bool awaits_joiner(PartitionId partition, const Step& step) {
  const auto joiner = step.view.ring.newcomer(partition);
  return joiner && *joiner != step.self && !step.view.peers.known(*joiner);
}

Error ring_unsettled() {
  return {ErrorCode::timed_out, "the nodes are just learning of a new ring; try again, or see 'kvcli status'"};
}

}  // namespace starling::coordinator
