#include "sites/commands/close_history.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "causal/closed_mark.hpp"
#include "causal/site_actor.hpp"

namespace starling::sites {
namespace {

/// What each replica lacks of the offer's relayed dots, after it has adopted the offer if it could.
using Lacking = std::vector<causal::Seen>;

void offer_to_all(Runner& runner, PartitionId partition, const causal::Offer& offer, Callback<Lacking> then) {
  struct Round {
    std::size_t unanswered{};
    Callback<Lacking> then;
    Result<Lacking> lacking{};
  };
  const auto owners = runner.ring().owners(partition);
  const auto round = std::make_shared<Round>(owners.size(), std::move(then));
  const wire::ReplicaApply request{{}, {{runner.ring().version(partition), {.partition = partition, .offer = offer}}}};
  for (const NodeId owner : owners)
    runner.ask(owner, request, [round](Result<wire::ReplicaApplyReply> reply) {
      if (!reply || reply->partitions.size() != 1 || reply->partitions.front().error)
        round->lacking = fail(ErrorCode::unavailable, "not all replicas can take part at present");
      else if (round->lacking)
        round->lacking->push_back(std::move(reply->partitions.front().lacking));
      if (--round->unanswered == 0) round->then(std::move(round->lacking));
    });
}

Result<> check_request(const port::CloseHistoryRequest& request, const ring::Ring& ring) {
  if (request.partition.value >= ring.partitions())
    return fail(ErrorCode::invalid, fmt::format("there is no partition {}", request.partition.value));
  if (!request.is_final) return {};
  // A downgrade would lose the checks that protect a closed history.
  if (!ring.policy().allows(ring::Feature::baselines))
    return fail(ErrorCode::invalid, "the upgrade is not finished: first run 'kvcli cluster upgrade finish'");
  if (ring.policy().sites.has_other_site())
    return fail(ErrorCode::invalid,
                "a linked site would take the missing writes for deleted. You can remove all links first, but then "
                "only empty sites can be linked again");
  if (!ring.settled()) return fail(ErrorCode::invalid, "a change of members is under way: wait until it has ended");
  return {};
}

/// Returns the offer of `dots`, of which no replica has `absent`.
causal::Offer offer_of(causal::Seen dots, causal::Seen absent, bool is_final, ClusterId site) {
  // A write of this cluster that no replica has may still come back from a former member.
  const causal::Seen own = causal::dots_of_site(absent, site);
  absent = absent.without(own);
  dots = dots.without(own);
  const causal::Seen held = dots.without(absent);
  causal::Offer offer{.required = held, .seen = std::move(dots), .reaped = absent.maxima(), .relayed = held};
  if (!is_final) return offer;
  for (const auto& [actor, counters] : absent.actors()) {
    const causal::Dot mark = causal::closed_mark(actor, site);
    offer.seen.join(mark.actor, {mark.n, {}});
  }
  return offer;
}

}  // namespace

void close_history(Runner& runner, const port::CloseHistoryRequest& request, Callback<port::BackupReply> then) {
  if (auto valid = check_request(request, runner.ring()); !valid) return then(std::unexpected(valid.error()));
  const causal::Seen dots(request.clock);

  const auto on_offered = [then](const Result<Lacking>& lacking) {
    if (!lacking) return then(std::unexpected(lacking.error()));
    // One is enough, because anti-entropy takes its dots to the others.
    if (std::ranges::any_of(*lacking, &causal::Seen::empty)) return then(port::BackupReply{});
    then(fail(ErrorCode::unavailable, "no replica has all restored keys yet"));
  };
  const auto on_asked = [&runner, request, dots, on_offered, then](const Result<Lacking>& lacking) {
    if (!lacking) return then(std::unexpected(lacking.error()));
    causal::Seen absent = dots;
    for (const causal::Seen& of_one : *lacking) absent = absent.intersection(of_one);
    if (!absent.intersection(request.required).empty())
      return then(fail(ErrorCode::invalid, "the cluster has not taken all values of the backup"));
    offer_to_all(runner, request.partition,
                 offer_of(dots, std::move(absent), request.is_final, runner.ring().cluster()), on_offered);
  };
  offer_to_all(runner, request.partition, {.relayed = dots}, on_asked);
}

}  // namespace starling::sites
