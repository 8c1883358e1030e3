#include "coordinator/reachability.hpp"

#include <fmt/format.h>

#include "coordinator/context_secrets.hpp"

#include <algorithm>

#include "base/planted.hpp"
#include "causal/attempts.hpp"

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

Result<causal::VersionVector> open_context(Token key, BytesView context, const Step& step) {
  const ring::Ring& ring = step.view.ring;
  auto seen = open_context(step.founders_secret, ring.policy(), key, context);
  const auto is_reachable = [&](const ring::Member& member) { return step.reachable(member.id); };
  if (seen || ring.policy().secret ||
      2 * std::ranges::count_if(ring.members(), is_reachable) > std::ssize(ring.members()))
    return seen;
  return fail(ErrorCode::unavailable, unknown_secret_message);
}

bool names_replaced(const Step& step) {
  return step.view.ring.policy().allows(ring::Feature::replaced_ids) && !planted(Bug::replaced_write_not_named);
}

Bytes seal_context(Token key, const causal::Object& read, const Step& step) {
  const causal::WriteIds ids = names_replaced(step) ? causal::value_ids(read) : causal::WriteIds();
  return causal::seal_context(step.signing_secret(), key, read.context, ids);
}

Error ring_unsettled() {
  return {ErrorCode::timed_out, "the nodes are just learning of a new ring; try again, or see 'kvcli status'"};
}

}  // namespace starling::coordinator
